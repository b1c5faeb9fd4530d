#!/bin/sh
# Runs rmqctl with the Node.js in the same directory. It passes on $0, because the name of a link selects the tool.
self=$(command -p readlink -f -- "$0") || exit
exec "${self%/*}/node" -- "${self%/*}/launch.cjs" "$0" "$@"
