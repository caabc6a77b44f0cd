#!/bin/sh
# The policy has only the restart of a clone's agent, but the gate also has to allow its start and stop.
set -eu
file=$(mktemp)
trap 'rm -f "$file"' EXIT
cat >"$file" <<'END'
name = "test";
ssh : { key = "/nonexistent/key"; known_hosts = "/nonexistent/hosts"; };
nodes : { n1 : { address = "192.0.2.1"; }; };
services : { web : { members = ( { node = "n1"; } ); run = "everywhere"; agent = [ "ocf:test:Dummy", "id=1" ]; }; };
END
lines=$(./ephorctl config gate n1 "$file" 2>&1) || { echo "$lines"; exit 1; }
for verb in start stop restart; do
    echo "$lines" | grep -q "command ocf:test:Dummy $verb id=1" || { echo "no $verb in: $lines"; exit 1; }
done
