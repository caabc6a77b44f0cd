#!/bin/sh
# A few seconds of make check-disk.
CK_RUN_CASE=storms exec ./test_contract_disk 3
