"""Which slow tests belong to which files of the product. CI prefers them when those files change."""
import dataclasses
import fnmatch
import os

from runner.jobs import Job


@dataclasses.dataclass(frozen=True)
class Subject:
    """Both fields are patterns, separated by blanks."""
    files: str  # The beginnings of paths, without "orchestrator/".
    tests: str  # The names of tests, or their files below tests/ without the extension.

    def has_file(self, path: str) -> bool:
        return any(fnmatch.fnmatchcase(path.removeprefix("orchestrator/"), f"{start}*") for start in self.files.split())

    def has_test(self, job: Job) -> bool:
        return any(fnmatch.filter((job.name, os.path.splitext(job.source)[0]), each) for each in self.tests.split())


SUBJECTS = {
    "access": Subject("status/login/ status/api/ sys/http/ sys/*token sys/ticket sys/callers supervisor/secret "
                      "machine/spent_tickets", "*_in_a_browser lab/isolation reverse_proxies"),
    "tokens": Subject("machine/access/ ctl/tokens/ quorum/members/tokens supervisor/token_watch status/api/get_tokens",
                      "revocation_in_a_cluster"),
    "agents": Subject("actions/scripts/agent actions/scripts/order actions/scripts/check actions/channel",
                      "agent_* lab/contracts"),
    "checks": Subject("checks/ checker/ sys/net/ actor/remote_check",
                      "protocols/* lab/distribution lab/elected lab/holder lab/policy bench-hosts"),
    "consensus": Subject("raft/ consensus/raft/ consensus/store/ consensus/engine consensus/reads consensus/roster "
                         "quorum/leader quorum/linearizable quorum/proposals quorum/quorum quorum/peers/ "
                         "quorum/clock_health",
                         "lab/quorum lab/bad_disk lab/leading *_with_raft test_contract_raft "
                         "*/raft_explorer */tests/raft/*"),
    "controllers": Subject("quorum/members/ quorum/mesh/ quorum/observer/ sys/pki/ sys/tls/ ctl/cluster/ "
                           "machine/registry", "lab/certificates lab/observers lab/recipes"),
    "cutover": Subject("*cutover actions/node/neighbours actions/node/addresses", "lab/cutover"),
    "databases": Subject("etc/databases/ core/replication/ core/recovery/move_compare actor/positions "
                         "actor/agent_roles actions/scripts/agent base/followers",
                         "real_database_* postgres_unit lab/outsiders lab/replicated lab/postgres_* bench-databases"),
    "discovery": Subject("*discover status/fleet/", "lab/discovery lab/churn sources_* members_in_* deployments_*"),
    "disks": Subject("paxos/ consensus/external/disk/", "*_with_disk test_contract_disk_* */paxos_*"),
    "engines": Subject("consensus/external/",
                       "*_with_etcd *_with_zookeeper test_contract_etcd test_contract_zookeeper test_contract_memory"),
    "errors": Subject("core/verdicts/window core/verdicts/partial core/verdicts/opinion", "week_of_random_errors"),
    "host": Subject("actions/scripts/host actions/scripts/check checks/host checks/figure checker/job_items ctl/setup/",
                    "whole_host lab/whole_hosts"),
    "import": Subject("ctl/nagios/", "icinga_*"),
    "leases": Subject("actions/ actor/lease actor/node actor/beat actor/announce core/addresses/ core/rules/profile "
                      "quorum/fast_timing quorum/orderly_stop sys/ssh/",
                      "lab/monitored "
                      "lab/fast_profile lab/holder lab/many_addresses lab/nodes lab/outages lab/promises lab/stopping "
                      "lab/translated */lease_explorer */promise_explorer"),
    "limits": Subject("doc/limits *limits.h config/syntax/ config/schema/ status/series/ sys/results discovery/targets",
                      "limits/*"),
    "logins": Subject("actor/*login machine/login_ status/view/login_ ctl/drill/drill_logins sys/ssh/",
                      "lab/fresh_logins"),
    "nagios": Subject("*nagios *passive ctl/commands/command_file etc/systemd/ephor-commands", "nagios_*"),
    "proxies": Subject("doc/logins status/pages/ status/map/ status/access status/hosts ctl/server", "reverse_proxies"),
    "packages": Subject("debian/ packaging/ configure.ac Makefile.am *.mk quickstart etc/lab/",
                        "distcheck lab/endings bench-situations"),
    "pair": Subject("consensus/lineage core/*/data core/rules/parting machine/log_forks "
                    "quorum/pair/ quorum/members/votes quorum/connectivity checker/link_probe actor/fence",
                    "lab/pair* lab/links* *_pair *_pair_*"),
    "past": Subject("core/ machine/", "past/*"),
    "policy": Subject("config/ machine/policy/ machine/adoption quorum/policy/ ctl/config/ ctl/failures/ simulation/",
                      "lab/policy lab/predictions"),
    "providers": Subject("actor/providers/ etc/providers/ etc/bgp/ act*ports actions/node/port actions/scripts/expiry",
                         "providers_* lab/clouds lab/routed lab/bgp lab/balancer"),
    "readiness": Subject("actor/readiness actor/node_repairs *_warnings *self_test *mesh_probe actions/scripts/ready",
                         "lab/setup_warnings"),
    "recovery": Subject("core/ actor/ diagnosis/ supervisor/ sys/process/ sys/loop/ ctl/drill/ *roll[._] "
                        "actions/scripts/order",
                        "lab/probes "
                        "lab/failover lab/recovery lab/many_eyes lab/diagnosis lab/operate lab/rolling outages/* "
                        "*/explorer */tests/sim/*"),
    "releases": Subject("proto/ machine/ core/state/ core/past/ core/ledger/ consensus/store/ ctl/ status/api/",
                        "lab/upgrade releases/*"),
    "roles": Subject("actions/node/ actions/scripts/role actions/scripts/order *role_lease actor/commands",
                     "warden agent_systemd lab/role_lease"),
    "setup": Subject("ctl/setup/ doc/tutorial doc/recipes etc/ansible/ etc/systemd/ debian/",
                     "lab/first_steps lab/postgres_setup tutorial_* recipe_* ansible_* first_day three_sites"),
    "shutdown": Subject("core/rules/shutdown etc/systemd/handover", "lab/shutdown"),
    "sites": Subject("*sites quorum/leader_handover", "lab/sites"),
    "views": Subject("status/ machine/notifications machine/label_downtimes machine/timeline",
                     "lab/told teams people actions_in_a_browser all_controllers_count_* */problems"),
}
