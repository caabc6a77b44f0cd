"""Programs and Python modules that a test needs and a machine may lack. What needs them is left out at once,
with the name of the Debian package, and the test ends with the status that automake counts as skipped."""
import importlib.util
import os
import shutil
import sys

EXIT_SKIP = 77
PACKAGES = {
    "amtool": "prometheus-alertmanager",
    "ansible-inventory": "ansible-core",
    "arping": "iputils-arping",
    "bird": "bird2",
    "busybox": "busybox-static",
    "caddy": "caddy",
    "cibadmin": "pacemaker-cli-utils",
    "curl": "curl",
    "debootstrap": "debootstrap",
    "dig": "bind9-dnsutils",
    "dnsmasq": "dnsmasq-base",
    "drbdadm": "drbd-utils",
    "etcd": "etcd-server",
    "fence_ipmilan": "fence-agents",
    "fish": "fish",
    "haproxy": "haproxy",
    "icinga2": "icinga2-bin",
    "ip": "iproute2",
    "ipmi_sim": "openipmi",
    "ipmitool": "ipmitool",
    "kcat": "kcat",
    "keepalived": "keepalived",
    "knotd": "knot",
    "modprobe": "kmod",
    "monit": "monit",
    "mosquitto": "mosquitto",
    "named": "bind9",
    "nft": "nftables",
    "nginx": "nginx-light",
    "openssl": "openssl",
    "pacemakerd": "pacemaker",
    "patroni": "patroni",
    "prometheus": "prometheus",
    "prometheus-alertmanager": "prometheus-alertmanager",
    "prometheus-pushgateway": "prometheus-pushgateway",
    "promtool": "prometheus",
    "ps": "procps",
    "snmpd": "snmpd",
    "snmpwalk": "snmp",
    "sshd": "openssh-server",
    "sudo": "sudo",
    "tcsh": "tcsh",
    "tinyproxy": "tinyproxy-bin",
    "zsh": "zsh",
    "/lib/systemd/systemd": "systemd",
    "/usr/lib/frr/bgpd": "frr",
    "/usr/bin/aws": "awscli",
    "/usr/lib/nagios/plugins/check_icmp": "monitoring-plugins-basic",
    "/usr/lib/nagios/plugins/check_snmp": "monitoring-plugins-standard",
    "/usr/lib/ocf/resource.d/heartbeat/Stateful": "resource-agents",
    "/usr/lib/ocf/resource.d/heartbeat/nginx": "resource-agents",
    "/usr/lib/python3/dist-packages/aiosmtpd": "python3-aiosmtpd",
    "/usr/lib/python3/dist-packages/dns": "python3-dnspython",
    "/usr/lib/python3/dist-packages/grpc": "python3-grpcio",
}
MODULES = {"aiosmtpd": "python3-aiosmtpd", "jsonschema": "python3-jsonschema", "yaml": "python3-yaml"}
left_out: list[str] = []


def is_there(name: str) -> bool:
    if name in MODULES:
        return importlib.util.find_spec(name) is not None
    if name.startswith("/"):
        return os.path.exists(name)
    return shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin:/sbin") is not None


def missing(*names: str) -> str:
    """Which of them are missing, and what to install; "": none."""
    lacking = [name for name in names if not is_there(name)]
    packages = sorted({(PACKAGES | MODULES).get(name, "") for name in lacking} - {""})
    advice = f": apt-get install {' '.join(packages)}" if packages else ""
    return f"{', '.join(lacking)} missing{advice}" if lacking else ""


def have(*names: str) -> bool:
    """Are all of them there? If not, the caller leaves something out."""
    why = missing(*names)
    if why and why not in left_out:
        left_out.append(why)
        print(f"SKIPPED in part: {why}", flush=True)
    return not why


def require(*names: str) -> None:
    """End the test here if any of them is missing."""
    why = missing(*names)
    if why:
        print(f"SKIPPED: {why}")
        sys.exit(EXIT_SKIP)


def status(failed: bool) -> int:
    """The exit status of the whole test."""
    return 1 if failed else EXIT_SKIP if left_out else 0
