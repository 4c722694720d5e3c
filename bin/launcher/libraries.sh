# Part of bin/etcd: says where the code is, and sets the JVM options that it needs. A class cache depends on both.
# shellcheck shell=sh

# The first JDK with the fix of JDK-8380060.
JAVA_COPIES_RIGHT=27

# Sets "class_path", and the options that locate the native libraries.
find_libraries() {
    class_path=''
    for jar in "$dist"/lib/*.jar; do
        class_path=$class_path${class_path:+:}$jar
    done
    # The distribution contains the native libraries for Linux with glibc. On other platforms, each start extracts them
    # to the temporary directory, which fails if that is mounted with noexec, and TLS uses the JDK's ciphers.
    case $java_platform in
        *musl*) machine='' ;;
        '"x86_64""Linux"'*) machine=x86_64 architecture=amd64 classifier=linux-x86_64 ;;
        '"aarch64""Linux"'*) machine=aarch64 architecture=aarch64 classifier=linux-aarch_64 ;;
        *) machine='' ;;
    esac
    native=$dist/lib/native lmdb_option='' jffi_option='' library_option=''
    if [ -n "$machine" ] && [ -d "$native" ]; then
        lmdb_option=-Dlmdbjava.native.lib=$native/org/lmdbjava/native/$machine-linux-gnu.so
        jffi_option=-Djffi.boot.library.path=$native/jni/$machine-Linux
        # For Netty, Zstandard and the ciphers.
        library_option=-Djava.library.path=$native/META-INF/native:$native/linux/$architecture
        library_option=$library_option:$native/$classifier/com/amazon/corretto/crypto/provider
    fi
}

# Sets "required" to the options of every start, including the training run, and "enforced" to those that also
# override the user's. See docs/internals/decisions/0045-jvm-options.md.
require_options() {
    required='-XX:-UsePerfData --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow'
    # Netty's events for the flight recorder cost 7 MiB.
    required="$required -Dio.grpc.netty.shaded.io.netty.jfr.enabled=false"
    # Reflection is used only during the start, a few times per method, so generated accessors do not pay off.
    required="$required -Djdk.reflect.useNativeAccessorOnly=true"
    # With compact object headers, the optimizing compiler can zero the first four bytes of a copied array, without any
    # error. A file of options or the vendor of the JDK may turn them on, which this script cannot see.
    enforced=''
    [ "$java_version" -ge "$JAVA_COPIES_RIGHT" ] || enforced=-XX:-UseCompactObjectHeaders
}
