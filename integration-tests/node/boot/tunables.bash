# shellcheck shell=bash
# The kernel's global settings that a kubelet writes unless they have these values. The node sees read-only files with
# the values in their place, and "run" checks that the machine's own have not changed.

TUNABLES=(vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000)

read_tunables() {
    local setting
    for setting in "${TUNABLES[@]}"; do cat "/proc/sys/${setting%=*}"; done
}
