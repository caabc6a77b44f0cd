#!/bin/sh
# The fence agent for the power strip of outside.py. Like all fence agents it reads its options from standard input,
# and answers "status" with 0 for on and 2 for off.
while IFS='=' read -r name value; do
    case $name in
    action) action=$value ;;
    ip) ip=$value ;;
    plug) plug=$value ;;
    password) password=$value ;;
    esac
done
state=$(printf 'header = "Authorization: Bearer %s"\n' "$password" |
    curl --config - --silent --show-error --fail --max-time 10 --data '' "http://$ip/pdu/$plug/$action") || exit 1
[ "$action:$state" != status:off ] || exit 2
