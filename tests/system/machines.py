"""The hardware of the system test: a network, switches, and machines that boot the image of image.sh.

This process is the gateway of the network. It runs in tests/lab/contained.sh, so that all machines, mounts and
namespaces end with it.
"""
import glob
import os
import subprocess
import threading
import uuid

from lab import claim, wait_for

NETWORK = "10.88.0"
GATEWAY = f"{NETWORK}.1"
FOLDER = "/run/system"
EXIT_REBOOT = 133  # of systemd-nspawn
ENVIRONMENT = ("HOME=/root", "LANG=C.UTF-8", "PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin",
               "DEBIAN_FRONTEND=noninteractive")


def call(*command, text=""):
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    claim(done.returncode == 0, f"{' '.join(command)}: {done.stderr}")
    return done.stdout


def ip(namespace, *lines):
    call("ip", *(("-n", namespace) if namespace else ()), "-batch", "-", text="\n".join(lines) + "\n")


def create_network():
    os.makedirs(FOLDER)
    os.makedirs("/run/systemd")  # systemd-nspawn keeps its own files there
    call("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
    ip(None, "link add lan type bridge", "link set lan address 02:00:00:00:00:01 up",
       f"address add {GATEWAY}/24 dev lan")


class Device:
    """A network namespace with a cable to the gateway or to a switch."""

    def __init__(self, name, number, switch=None):
        self.name = name
        self.address = f"{NETWORK}.{number}"
        self.switch = switch
        self.port = f"port{number}"
        self.is_plugged = True
        self.upstream = switch and switch.name
        ip(None, f"netns add {name}")
        ip(self.upstream, f"link add {self.port} type veth peer name eth0 netns {name}",
           f"link set {self.port} master lan up")

    def plug(self, is_in):
        self.is_plugged = is_in
        ip(self.upstream, f"link set {self.port} {'up' if is_in else 'down'}")


class Switch(Device):
    def __init__(self, name, number):
        super().__init__(name, number)
        ip(name, "link add lan type bridge", f"link set lan address 02:00:00:00:00:{number:02x} up",
           "link set eth0 master lan up", f"address add {self.address}/24 brd + dev lan")


class Host(Device):
    """A container with files of its own that runs only sshd; without PAM, which makes each login expensive."""
    # Real hosts have processors of their own. These share one, and must not take it from the servers.
    INIT = ("--drop-capability=CAP_SYS_NICE", f"--cpu-affinity={min(os.sched_getaffinity(0))}", "--as-pid2",
            "sh", "-c", "mkdir /run/sshd && exec /usr/sbin/sshd -D -o UsePAM=no")
    INIT_NAME = "(sd-stubinit)"
    # The kernel locks a library whenever a process maps it. With the same files, a host that waits for the
    # processor would keep the servers from starting programs.
    IMAGE_SUFFIX = "-hosts"

    def __init__(self, name, number, args, switch=None):
        super().__init__(name, number, switch)
        self.image = args.image + self.IMAGE_SUFFIX
        self.cgroup = f"/sys/fs/cgroup/{args.cgroup}"
        self.root, upper, work = (f"{FOLDER}/{name}{part}" for part in ("", ".upper", ".work"))
        self.lock = threading.RLock()  # the fence device and a reboot act from other threads
        self.process = None
        self.boots = 0
        for folder in (self.root, upper, work):
            os.mkdir(folder)
        call("mount", "-t", "overlay", "-o", f"lowerdir={self.image},upperdir={upper},workdir={work}", "overlay",
             self.root)
        self.write("/etc/hostname", f"{name}\n")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n{self.address} {name}\n")
        self.write("/etc/machine-id", f"{uuid.uuid4().hex}\n")
        call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{self.root}/etc/ssh/ssh_host_ed25519_key")
        self.write("/etc/ssh/sshd_config.d/key.conf", "HostKey /etc/ssh/ssh_host_ed25519_key\n")

    def write(self, path, text, mode=0o644, append=False):
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        with open(self.root + path, "a" if append else "w", encoding="utf-8",
                  opener=lambda name, flags: os.open(name, flags, mode)) as f:
            f.write(text)

    def read(self, path):
        with open(self.root + path, encoding="utf-8") as f:
            return f.read()

    def host_key(self):
        return " ".join(self.read("/etc/ssh/ssh_host_ed25519_key.pub").split()[:2])

    def is_on(self):
        return self.process is not None

    def power_on(self):
        with self.lock:
            if self.is_on():
                return
            self.boots += 1
            os.mkdir(self.boot_cgroup())
            ip(self.name, "link set lo up", "link set eth0 up", f"address add {self.address}/24 brd + dev eth0",
               f"route add default via {GATEWAY}")
            # systemd-nspawn comes from the image, because its package would bring systemd to this machine.
            libraries = glob.glob(f"{self.image}/usr/lib/*-linux-*/systemd")[0]
            with open(f"{self.root}.console", "ab") as console:
                self.process = subprocess.Popen(
                    ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.boot_cgroup(), "env", "-i",
                     f"LD_LIBRARY_PATH={libraries}:{os.path.dirname(libraries)}", "SYSTEMD_NSPAWN_LOCK=0",
                     "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1", f"{self.image}/usr/bin/systemd-nspawn", "--quiet",
                     "--keep-unit", "--register=no", "--console=passive", "--resolv-conf=off", "--timezone=off",
                     "--link-journal=no", f"--directory={self.root}", f"--machine={self.name}",
                     f"--network-namespace-path=/run/netns/{self.name}", "--capability=CAP_NET_ADMIN",
                     "--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self",
                     *self.INIT], stdin=subprocess.DEVNULL, stdout=console, stderr=console)
            threading.Thread(target=self.follow, args=(self.process,), daemon=True).start()

    def boot_cgroup(self):
        return f"{self.cgroup}/{self.name}-{self.boots}"

    def follow(self, process):
        status = process.wait()
        with self.lock:
            if self.process is process:
                self.power_off()
                if status == EXIT_REBOOT:
                    self.power_on()

    def power_off(self):
        """The link goes first, so that no peer learns of closed connections. The namespace outlives the machine
        and has to forget what a real kernel would."""
        with self.lock:
            if not self.is_on():
                return
            process, self.process = self.process, None
            ip(self.name, "link set eth0 down")
            with open(f"{self.boot_cgroup()}/cgroup.kill", "w", encoding="ascii") as f:
                f.write("1")
            process.wait()
            wait_for(f"the processes of {self.name} have ended", self.is_empty)
            ip(self.name, "address flush dev eth0")
            call("ip", "netns", "exec", self.name, "nft", "flush", "ruleset")
            call("rm", "-rf", f"/run/systemd/nspawn/propagate/{self.name}", f"/run/systemd/nspawn/{self.name}")

    def is_empty(self):
        with open(f"{self.boot_cgroup()}/cgroup.events", encoding="ascii") as f:
            return "populated 0" in f.read()

    def init_pid(self):
        """None while the machine is off, or has not got so far."""
        process = self.process
        try:
            with open(f"/proc/{process.pid}/task/{process.pid}/children", encoding="ascii") as f:
                for pid in f.read().split():
                    with open(f"/proc/{pid}/comm", encoding="ascii") as name:
                        if name.read().strip() == self.INIT_NAME:
                            return pid
        except (OSError, AttributeError):
            pass
        return None

    def live_path(self, path):
        """A path in the running machine, which has mounts of its own."""
        return f"/proc/{self.init_pid()}/root{path}"

    def attempt(self, *command, text=""):
        pid = self.init_pid()
        if pid is None:
            return subprocess.CompletedProcess(command, 255, "", "the machine is off")
        return subprocess.run(["nsenter", "--target", pid, "--mount", "--uts", "--ipc", "--net", "--pid", "--root",
                               "--wd", "env", "-i", *ENVIRONMENT, *command], input=text, capture_output=True,
                              encoding="utf-8", errors="replace", timeout=180, check=False)

    def run(self, *command, text=""):
        done = self.attempt(*command, text=text)
        claim(done.returncode == 0,
              f"{self.name}: {' '.join(command)}: exit status {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def shell(self, script):
        return self.run("sh", "-ec", script)


class Machine(Host):
    """A container that boots systemd."""
    INIT = ("--boot",)
    INIT_NAME = "systemd"
    IMAGE_SUFFIX = ""

    def has_booted(self):
        return self.attempt("systemctl", "is-system-running").stdout.strip() in ("running", "degraded")

    def wait_until_booted(self):
        wait_for(f"{self.name} has booted", self.has_booted, 120, 0.25)

    def log(self, *options):
        """Its system log of all boots, also while it is off."""
        return subprocess.run(["chroot", self.root, "journalctl", "--directory=/var/log/journal", "--no-pager",
                               "--output=short-precise", *options], capture_output=True, encoding="utf-8",
                              errors="replace", check=False).stdout
