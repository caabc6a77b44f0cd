"""The state directories in killed/, and what is compared of them. make_killed.py writes them."""
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).with_name("killed")
COMMITS = ("2adab6d", "9be8020", "f786163", "51da5df")


def describe_settings(status: Any) -> dict[str, Any]:
    """What operators have set."""
    return {
        "maintenance": [node["name"] for node in status["nodes"] if node["maintenance"]],
        "pauses": sorted([p["object"], p["reason"]] for p in status["cluster"]["pauses"]),
        "silences": sorted([s["object"], s["reason"], s["since"], s["until"] or ""] for s in status["silences"]),
    }


def describe_decisions(status: Any) -> dict[str, Any]:
    return {service["name"]: {"phase": service["phase"], "active": service["active"],
                              "vips": [[vip["name"], vip["phase"], vip["holder"]] for vip in service["vips"]]}
            for service in status["services"]}


def describe_policies(config: Any) -> list[list[Any]]:
    return sorted([policy["number"], policy["digest"]] for policy in config["history"])
