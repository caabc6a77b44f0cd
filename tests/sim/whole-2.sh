#!/bin/sh
"$(dirname "$0")/whole.sh" 2 300 20 20 48 60 4 || exit 1
# Rare coincidences: messages that waited during a pause (two seeds), a return just before the
# takeover (two), and a request during a transfer of the leadership.
for seed in 9902112791 9902033227 9902292102 9902054149 9902045955; do
    ./whole --servers 2 --scenario pair --seed $seed || exit 1
done
# The gateway is chosen only after a takeover by hand.
./whole --servers 2 --scenario pair --seed 10202154356 || exit 1
# The last line of a keeper is outranked, and then it becomes the leader.
./whole --servers 2 --scenario fenced_pair --seed 10202104260 || exit 1
# The machine that was switched off is back before its service has moved.
./whole --servers 2 --scenario fenced_pair --seed 104210584 || exit 1
./whole --servers 2 --scenario fenced_pair --seeds $((120 / ${SEEDS_DIVISOR:-1})) || exit 1
./whole --servers 2 --scenario votes --seeds $((140 / ${SEEDS_DIVISOR:-1})) || exit 1
# A pair loses its leader before a grant without the guard is committed.
./whole --servers 2 --scenario discovery --seed 12290057114 || exit 1
# The same, and the controller that kept the address then becomes the leader.
./whole --servers 2 --seed 2035910758039 || exit 1
# A sole voter wins a term, and its disk fails again before it has committed anything.
./whole --servers 2 --scenario discovery --seconds 30 --seed 1798969291107 || exit 1
./whole --servers 2 --scenario sole_disk --seeds 10 || exit 1
# The cause of a failure changes while its member is UNKNOWN.
./whole --servers 2 --scenario gray --seed 61000107 || exit 1
# An active/active service is measured again in the entry that moves its address.
./whole --servers 2 --seed 60125102457 || exit 1
# Two keepers interrupt each other's probes; a node has the result of an earlier probe.
for seed in 16577 17064; do
    ./whole --servers 2 --scenario forks --seed $seed || exit 1
done
# The loser of two histories leads at once; a sole voter without a disk meets its rival; a policy is committed
# while its history is dropped; a port is closed during a move; a former primary seems newer than a read-only one;
# two sole voters have the same term; only one keeper has a release in its log; a sole voter wakes from a hang;
# an address is still there behind its expired guard; a filter begins while an address is lost;
# a keeper wins against a stand-in; a port is closed before a vote has arrived.
for seed in 81000080 81020501 81025538 81005535 81022176 81024251 82007756 82022233 82042737 84021370 \
    84080677 84080825; do
    ./whole --servers 2 --scenario forks --seed $seed || exit 1
done
# The leadership changes just when the tie-breaker is set.
./whole --servers 2 --scenario forks --seed 62001114 || exit 1
./whole --servers 2 --scenario forks --seeds $((400 / ${SEEDS_DIVISOR:-1})) || exit 1
# A controller stands in on a machine whose probes cannot reach the holder (two seeds); the wait for a proof ends;
# an unproven sole voter loses the gateway; a keeper loses its carrier while its node obeys the other one;
# a keeper probes without a carrier; a winner has only heard beacons; a deaf sole voter is switched off (two seeds).
for seed in 2709 5084 7716 7063140 7002996 8003293 8012836 8014224 8024859; do
    ./whole --servers 2 --scenario networks --seed $seed || exit 1
done
# Two sole voters lose their disks; a takeover commits a policy, and is dropped at once; a disk fails long before
# it is written (two seeds); the only other member could not take over half a minute ago; a port is closed
# between the return of a vote and the mark of the pair.
for seed in 6058180 9026996 9051964 8025464 8056546 8030914; do
    ./whole --servers 2 --scenario networks --seed $seed || exit 1
done
# A node answers again while a new leader still waits for the opinions of its partner.
./whole --servers 2 --scenario networks --seed 10069487 || exit 1
# A stand-in whose own member is broken owns the link, and reaches no other node; the holder loses its
# carrier before the other controller knows that they are a pair again.
for seed in 10031009 11031578; do
    ./whole --servers 2 --scenario networks --seed $seed || exit 1
done
# A sole voter wins without having heard its rival; a winner restarts while the loser's leases last; the holder
# has yet to receive its vote; a holder without a carrier keeps the address of another history (three seeds).
for seed in 11124381 11151129 11134316 10017096 10037901 10050251; do
    ./whole --servers 2 --scenario networks --seed $seed || exit 1
done
# A member has failed to take over for lack of a carrier; a split begins while a lease loop starts;
# a rival loses before it has been heard, and leaves a long lease.
for seed in 15017089 15074670 15099427; do
    ./whole --servers 2 --scenario networks --seed $seed || exit 1
done
./whole --servers 2 --scenario networks --seeds $((200 / ${SEEDS_DIVISOR:-1})) || exit 1
exec ./whole --servers 2 --scenario pair --seeds $((330 / ${SEEDS_DIVISOR:-1}))
