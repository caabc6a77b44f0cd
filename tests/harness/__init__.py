"""The harness of the tests in Python. A test runs in the build directory, and looks like this:

    sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
    from harness import Daemon, claim, run_cases, wait_for  # noqa: E402

    def test_a_pause_is_recorded(daemon):
        daemon.configure('nodes : { n1 : { address = "127.0.0.1"; transport = "none"; }; };')
        daemon.start()
        daemon.ctl("pause", "--reason", "deploying")
        wait_for("the journal has it", lambda: "deploying" in daemon.request("/api/v1/journal").text)

    if __name__ == "__main__":
        run_cases(globals(), each=Daemon)

tests/world runs this package on Debian 11, so it has to work with Python 3.9."""
from harness.cases import run_cases
from harness.claims import HANG_S, claim, stays, wait_for, wait_for_text
from harness.programs import TOP, Daemon, Folder, Stage
from harness.web import Answer, LocalConnection, request
from outcome import Failed, Late
from ports import free_port

__all__ = ["HANG_S", "TOP", "Answer", "Daemon", "Failed", "Folder", "Late", "LocalConnection", "Stage", "claim",
           "free_port", "request", "run_cases", "stays", "wait_for", "wait_for_text"]
