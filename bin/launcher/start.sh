# Part of bin/etcd: the steps of a start, in order. The other files of this directory define them.
# shellcheck shell=sh

. "$home/bin/launcher/process.sh"
. "$home/bin/launcher/java.sh"
. "$home/bin/launcher/libraries.sh"
. "$home/bin/launcher/class-cache.sh"
. "$home/bin/launcher/settings.sh"
. "$home/bin/launcher/memory.sh"
. "$home/bin/launcher/tool.sh"
. "$home/bin/launcher/tuning.sh"

ignore_signals
check_directories
dist=$home
[ -d "$home/lib" ] && [ ! -f "$home/pom.xml" ] || . "$home/bin/launcher/checkout.sh"
find_java
find_libraries
require_options
prepare_if_asked

# From here on, options are split into words, and must not be expanded as patterns.
set -f
read_settings
size_heap
fit_tool "$@"
choose_cache
tune_collector
tune_compilers
exec_java "$@"
