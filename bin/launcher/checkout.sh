# Part of bin/etcd, for a source checkout: sets "dist" to the distribution, and builds it if there is none. If the
# sources have changed since the last build, it prints a warning.
# shellcheck shell=sh

built=$home/deploy/target
# While this file exists, the distribution may be incomplete.
unfinished=$built/build.unfinished

is_built() {
    dist=''
    for candidate in "$built"/dist/*/lib; do
        [ -d "$candidate" ] && dist=${candidate%/lib}
    done
    [ -n "$dist" ] && [ ! -e "$unfinished" ]
}

# Maven inherits the lock, so other starts wait until it has ended, even if this script is killed. macOS has no flock.
build_once() (
    ! command -v flock >/dev/null || flock 9
    is_built && return
    # By default, Maven downloads one POM at a time, and waits half an hour for a server that is silent.
    set -- ./mvnw -B package -pl deploy -am -Dmaven.test.skip \
        -Daether.dependencyCollector.impl=bf -Daether.connector.requestTimeout=180000
    say "$*"
    cd "$home" && : >"$unfinished" && JAVA_HOME=$java_home "$@" >&2 && rm "$unfinished"
) 9>>"$built/build.lock"

build_distribution() {
    [ -x "$home/mvnw" ] || die "$home is neither a distribution nor a source checkout"
    find_java javac
    { mkdir -p "$built" && [ -w "$built" ]; } 2>/dev/null ||
        die "the first start builds the server, but cannot write to $built; start it once as the owner of the checkout"
    say "building the server with $java_home, or waiting for another start that does; this takes about a minute"
    { build_once && is_built; } || die "the build failed; deploy/README.md says what it needs"
}

# Whether a source of the distribution is newer than the last build, which creates the directory "dist" anew. The jar
# has a fixed time. A deleted or renamed source changes the time of its directory.
is_outdated() {
    set -- "$home/pom.xml" "$home/deploy/src/assembly"
    for module in "$home"/*/ "$home"/*/*/; do
        case ${module#"$home"/} in
            bench/* | client/* | embedded/* | examples/* | integration-tests/*) ;;
            server/fixtures/ | support/libraries/ | support/testing/ | support/virtual/) ;;
            *) [ ! -f "${module}pom.xml" ] || set -- "$@" "${module}pom.xml" "${module}src/main" ;;
        esac
    done
    [ -n "$(find "$@" -newer "$built/dist" 2>/dev/null)" ]
}

if ! is_built; then
    # The server that asks for a class cache has outlived its distribution.
    [ "${CAIRN_PREPARE:-}" != background ] || exit 0
    build_distribution
elif [ "${CAIRN_PREPARE:-}" != background ] && is_outdated; then
    # No build here: it would keep a member that restarts down for minutes, and a failed one would keep it down.
    warn 'the sources are newer than this build; rebuild with: ./mvnw -q -B package -pl deploy -am -Dmaven.test.skip'
fi
