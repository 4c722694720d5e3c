package dev.cairn.simulation;

/** The faults after which members have to restore the membership by themselves. */
interface MembershipFaults {
    void start();

    void stop();

    /** Whether every machine that should run a member has one that serves in its role. */
    boolean isWhole();

    /** Whether more voters have lost their data than the cluster tolerates. */
    boolean isBeyondQuorum();
}
