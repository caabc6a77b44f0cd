#!/bin/sh
# A few seconds of make check-disk.
exec ./test_contract_disk nothing_acknowledged_is_lost_in_a_storm
