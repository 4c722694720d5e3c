package dev.cairn.schedules;

/** The hand-overs of {@code docs/internals/threads.md}, grouped by the threads that take part. */
enum Scenario {
    WATCH(schedule -> new WatchScenario(schedule).run()),
    STORE(schedule -> StoreScenario.inMemory(schedule).run()),
    DEFRAGMENT(schedule -> StoreScenario.onLmdb(schedule).run()),
    IMPORT(schedule -> new ImportScenario(schedule).compress()),
    ARRIVING_STORES(schedule -> new ImportScenario(schedule).receive()),
    RESPONSE(schedule -> new ResponseScenario(schedule).run()),
    POSTPONED_RANGES(schedule -> new PostponedRangesScenario(schedule).run()),
    LOOPS(schedule -> new LoopsScenario(schedule).run()),
    STOP(schedule -> new StopScenario(schedule).run()),
    LEASES(schedule -> new LeaseScenario(schedule).run()),
    AUDIT(schedule -> new AuditScenario(schedule).run()),
    BACKUP_GAP(schedule -> new BackupGapScenario(schedule).run()),
    READS(schedule -> new FairReadsScenario(schedule).run()),
    WAITING_READS(schedule -> new WaitingReadsScenario(schedule).run()),
    OFFLOAD(schedule -> new OffloadScenario(schedule).run()),
    ADMISSION(schedule -> new AdmissionScenario(schedule).run()),
    PROXY_READS(schedule -> new ProxyReadsScenario(schedule).run()),
    PROXY_RENEWALS(schedule -> new ProxyRenewalsScenario(schedule).run()),
    FORWARDED_RENEWALS(schedule -> new ForwardedRenewalsScenario(schedule).run()),
    V2_WRITES(schedule -> new V2WritesScenario(schedule).run()),
    IN_PROCESS(schedule -> new InProcessScenario(schedule).run()),
    CLIENT(schedule -> new ClientScenario(schedule).run()),
    KEPT_KEY(schedule -> new KeptKeyScenario(schedule).run()),
    DERIVED_CLIENT(schedule -> new DerivedClientScenario(schedule).run()),
    SHARED_STREAMS(schedule -> new SharedStreamsScenario(schedule).run());

    /** Runs on the first thread of a schedule, and ends all threads that it starts. */
    interface Body {
        void run(Schedule schedule) throws Exception;
    }

    private final Body body;

    Scenario(Body body) {
        this.body = body;
    }

    void run(Schedule schedule) throws Exception {
        body.run(schedule);
    }
}
