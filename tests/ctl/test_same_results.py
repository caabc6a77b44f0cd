#!/usr/bin/env python3
"""The same plugins and passive results under Nagios, Icinga and Ephor. Run from the build directory."""
import grp
import os
import pwd
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import Daemon, claim, run_cases, wait_for  # noqa: E402
from harness.web import request  # noqa: E402

NAGIOS = os.path.abspath("tools/usr/sbin/nagios4")
USER, GROUP = pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name
STATES = ["ok", "warning", "critical", "unknown"]
PLUGINS = {
    "plain": "#!/bin/sh\necho fine\n",
    "without_first_line": "echo by the shell; exit 1\n",
    "figures": "#!/bin/sh\necho 'full | used=99%;80;90'; echo second line; exit 2\n",
    "without_line_end": "#!/bin/sh\nprintf 'no idea'; exit 3\n",
    "windows_output": "#!/bin/sh\nprintf 'gr\\303\\274n\\r\\n'\n",
}
# Only Nagios takes the address of a host in place of its name.
PASSIVE = {"by_name": "h", "by_address": "127.0.0.1"}


def command_of(name):
    return f"[{int(time.time())}] PROCESS_SERVICE_CHECK_RESULT;{PASSIVE[name]};{name};2;backup failed|size=0\n"


def collect(d, pipe, names):
    """Both write a line for each result: the name, the state and the first line of the output."""
    def read():
        rows = [line.split("\t") for path in d.work.glob("results*") for line in path.read_text().splitlines()]
        return {row[0]: (STATES[int(row[1])], row[2].split("\\n")[0].strip()) for row in rows if len(row) == 3}
    wait_for("it takes commands", lambda: os.path.exists(pipe))
    with open(pipe, "w", encoding="utf-8") as file:
        file.write("".join(map(command_of, names)))
    wait_for(lambda: f"all results are there: {read()}", lambda: read().keys() == {*PLUGINS, *names})
    return read()


def compare(d, theirs):
    checks = [f'{name} : {{ command = [ "{d.path(name)}" ]; interval = "1s"; }};' for name in PLUGINS]
    checks += [f'{name} : {{ type = "passive"; }};' for name in PASSIVE]
    d.configure('defaults : { check : { failover = false; fall = 1; }; };\n'
                'nodes : { h : { address = "127.0.0.1"; transport = "none"; checks = [ %s ]; }; };\nchecks : { %s };'
                % (", ".join(f'"{name}"' for name in [*PLUGINS, *PASSIVE]), "\n".join(checks)))
    d.start()
    answer = request(d.socket, "/api/v1/passive", "".join(map(command_of, PASSIVE)))
    claim(answer.json()["taken"] == len(PASSIVE), answer.text)

    def ours():
        return {row["name"]: (row["state"], row["output"].split("\n")[0].strip()) for row in d.view("status")["checks"]}
    wait_for(lambda: f"Ephor agrees on {theirs.items() - ours().items()}: {ours()}",
             lambda: theirs.items() <= ours().items())


def nagios(d):
    needs.require(NAGIOS)

    def define(kind, **settings):
        return f"define {kind} {{\n" + "".join(f"{key} {value}\n" for key, value in settings.items()) + "}\n"
    objects = [define("host", host_name="h", address="127.0.0.1", max_check_attempts=1),
               define("contact", contact_name="ops", host_notification_commands="plain",
                      service_notification_commands="plain")]
    for name in *PLUGINS, *PASSIVE:
        objects += [define("command", command_name=name, command_line=d.path(name)),
                    define("service", host_name="h", service_description=name, check_command=name, check_interval=1,
                           max_check_attempts=1, active_checks_enabled=int(name in PLUGINS))]
    files = "log_file status_file object_cache_file command_file query_socket lock_file temp_file".split()
    settings = {**{name: d.path(name) for name in files}, "cfg_file": d.write("objects", "".join(objects)),
                "temp_path": d.work, "check_result_path": d.work, "nagios_user": USER, "nagios_group": GROUP,
                "interval_length": 1, "use_syslog": 0, "retain_state_information": 0, "check_for_updates": 0,
                "check_external_commands": 1, "process_performance_data": 1, "check_workers": 1,
                "service_perfdata_file": d.path("results"), "service_perfdata_process_empty_results": 1,
                "service_perfdata_file_template": r"$SERVICEDESC$\t$SERVICESTATEID$\t$SERVICEOUTPUT$"}
    d.spawn(NAGIOS, d.write("nagios.cfg", "".join(f"{key}={value}\n" for key, value in settings.items())))
    compare(d, collect(d, d.path("command_file"), PASSIVE))


def icinga(d):
    needs.require("icinga2")
    objects = "".join(f'''object CheckCommand "{name}" {{ command = [ "{d.path(name)}" ] }}
        object Service "{name}" {{ host_name = "h"; check_command = "{name}"; check_interval = 1s; retry_interval = 1s
                                   enable_active_checks = {str(name in PLUGINS).lower()} }}
        ''' for name in (*PLUGINS, "by_name"))
    conf = d.write("icinga.conf", f'''include <itl>
        object CheckerComponent "checker" {{ }}
        object ExternalCommandListener "commands" {{ command_path = "{d.path("commands")}" }}
        object PerfdataWriter "results" {{
            service_temp_path = "{d.path("new")}"; host_temp_path = "{d.path("hosts")}"; rotation_interval = 2s
            service_perfdata_path = "{d.path("results")}"; host_perfdata_path = "{d.path("old_hosts")}"
            service_format_template = "$service.name$\\t$service.state_id$\\t$service.output$"
        }}
        object Host "h" {{ address = "127.0.0.1"; check_command = "dummy"; enable_perfdata = false }}
        {objects}''')
    folders = [f"-D{key}Dir={d.work}" for key in ("Data", "Log", "Cache", "Spool", "InitRun")]
    d.spawn("icinga2", "daemon", "-x", "critical", "-c", conf, *folders, f"-DZonesDir={d.path('zones.d')}",
            f"-DRunAsUser={USER}", f"-DRunAsGroup={GROUP}")
    compare(d, collect(d, d.path("commands"), ["by_name"]))


class Plugins(Daemon):
    def __init__(self):
        super().__init__()
        for name, text in PLUGINS.items():
            self.write(name, text, 0o755)


run_cases([nagios, icinga], each=Plugins)
