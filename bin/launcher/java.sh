# Part of bin/etcd: finds the JDK. "find_java" sets java_home, java_version, java_full and java_platform.
# shellcheck shell=sh

JAVA_MIN=25

# Sets "found_major", "found_full" and "found_platform" from the release file of a JDK. Running "java -version" would
# take longer than the start of the server.
java_release() {
    found_full='' found_machine='' found_system='' found_libc=''
    [ -x "$1/bin/java" ] && [ -r "$1/release" ] || return 1
    while IFS= read -r line || [ -n "$line" ]; do
        case $line in
            JAVA_VERSION=*)
                found_full=${line#*=}
                found_full=${found_full#\"}
                found_full=${found_full%\"}
                ;;
            OS_ARCH=*) found_machine=${line#*=} ;;
            OS_NAME=*) found_system=${line#*=} ;;
            LIBC=*) found_libc=${line#*=} ;;
        esac
    done <"$1/release"
    found_platform=$found_machine$found_system$found_libc
    found_major=${found_full%%[!0-9]*}
    [ -n "$found_major" ]
}

# Selects a JDK if it is newer than the selected one. The optional second argument names a tool that it must contain.
consider() {
    java_release "$1" || return 0
    [ -z "${2:-}" ] || [ -x "$1/bin/$2" ] || return 0
    if [ "$found_major" -gt "$java_version" ]; then
        java_home=$1 java_version=$found_major java_full=$found_full java_platform=$found_platform
    fi
}

# Selects the JDK, or ends the script. The optional argument names a tool that it must contain.
find_java() {
    java_home='' java_version=0 java_full='' java_platform=''
    needed="Cairn needs Java $JAVA_MIN or later${1:+ with bin/$1 to build itself}"
    if [ -n "${CAIRN_JAVA_HOME:-}" ]; then
        consider "$CAIRN_JAVA_HOME" "${1:-}"
        [ "$java_version" -lt "$JAVA_MIN" ] || return 0
        die "$needed, but CAIRN_JAVA_HOME=$CAIRN_JAVA_HOME has ${java_full:-none}"
    fi
    # The archive for Linux and the packages have their own runtime, with which their class cache was made.
    for candidate in "$home/runtime" ${JAVA_HOME:+"$JAVA_HOME"}; do
        consider "$candidate" "${1:-}"
        [ "$java_version" -lt "$JAVA_MIN" ] || return 0
    done
    # The command may be a link or a wrapper, so only the JVM knows its directory.
    candidate=$(JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS='' java -XshowSettings:properties -version 2>&1 |
        sed -n 's/^ *java.home = //p')
    consider "$candidate" "${1:-}"
    [ "$java_version" -ge "$JAVA_MIN" ] ||
        die "$needed, but found ${java_full:+only }${java_full:-none}; install it, or set JAVA_HOME to its directory"
}
