using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Upkeep;
using static Gossip.Mqtt.Context.MqttJob;

namespace Gossip.Mqtt;

// The background work of the parts. docs/internals/mqtt.md lists the jobs.
internal sealed partial class ListenerParts
{
    /// <summary>Long enough for a peer's new session or worker to become known here.</summary>
    private static readonly TimeSpan GroupCleanupInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Tick = ConnectionUpkeep.Interval;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>Starts all jobs, and returns a task that completes when they have ended.</summary>
    public Task RunJobsAsync(CancellationToken stopQueues, CancellationToken stopOthers)
    {
        PackageJob[] others =
        [
            .. ListSessionJobs(), .. ListDeliveryJobs(), .. ListMemoryJobs(), .. ListPeerJobs(),
            .. ListConnectionJobs(), .. ListAclJobs(),
        ];
        var queues = Every(
            OfflineQueues.Interval, "fill-queues", "fill and save the offline queues",
            stop => Queues.ExtendAsync(Directory.Resumable, Live.Place, stop));
        return Task.WhenAll(
        [
            .. others.Select(job => StartJob(job, stopOthers)),
            StartJob(queues with { Finish = Queues.SaveChangedAsync }, stopQueues),
        ]);
    }

    public Task StartJob(PackageJob job, CancellationToken stop)
    {
        job = job.HasLongPasses ? AddRecovery(job, Context.Time) : job;
        return Jobs.Start(job with { Topic = Topic.Values.Topic }, stop);
    }

    public Task SendHeartbeatAsync(CancellationToken stop) =>
        Settler.SendHeartbeatAsync(Live.Place, stop);

    /// <summary>Only other listeners read the details of this one's connected clients.</summary>
    public Task SaveDetailsAsync(CancellationToken stop) =>
        Roster.Serving is [] ? Task.CompletedTask : _upkeep.SaveDetailsAsync(stop);

    private PackageJob[] ListSessionJobs() =>
    [
        Continuous("directory", "follow the sessions", Directory.RunAsync),
        Continuous("replaced", "read replaced sessions", Directory.FollowLosersAsync),
        Once("replaced-earlier", "read earlier replaced sessions", Directory.ReadLosersAsync),
        Every(PauseWatch.TickInterval, "salvage", "save salvaged sessions", Salvaged.SaveAsync),
        Every(
            Tick, "amendments", "delete replaced amendments",
            stop => Directory.DeleteReplacedAsync(Gate.Opened.IsCompleted, stop)),
        Every(Tick, "wills", "publish wills and end abandoned sessions", Settler.SettleDueAsync),
        Every(Second, "undated", "date the ends of sessions", _undated.ReviseAsync),
    ];

    private PackageJob[] ListDeliveryJobs() =>
    [
        // If the node stops before the listener, the clients must move to another one.
        Continuous("live", "read new messages", Live.RunAsync)
            with { Finish = Clients.CloseAllAsync },
        .. Enumerable.Repeat(
            Continuous("catch-up", "read stored messages", CatchUp.RunAsync),
            CatchUpScheduler.PassesMax),
        Continuous("stored-queues", "follow the offline queues", _queueSaver.WatchAsync),
        Continuous("retained", "follow the retained messages", _retained.RunAsync),
        Once("responder", "pass requests to its clients", ToClients.EnsureStartedAsync),
        Every(GroupCleanupInterval, "gaps", "check skipped shared messages", Restarts.RepairAsync),
        Every(
            GroupCleanupInterval, "unused-groups", "delete unused groups",
            stop => Shared.DeleteUnusedAsync(Directory.ListSharedFilters(), stop)),
    ];

    private PackageJob[] ListMemoryJobs() => _memory is null ? [] :
    [
        Continuous("memory-live", "read its memory topic", _memory.RunAsync),
        Every(Tick, "memory-check", "use its memory topic", _memory.CheckAsync),
    ];

    /// <summary>Without an ACL file, a member may read all messages of its shared subscription.
    /// </summary>
    private PackageJob[] ListAclJobs() => !_relay.IsEnabled ? [] :
    [
        Continuous(
            "shared-relay", "accept shared messages from other nodes",
            stop => _relay.RunAsync(Shared.FindMembers, stop)),
        Every(
            Second, "shared-workers", "follow the shared subscriptions of other nodes",
            () => _silentWorkers.Check(Topic.Values.Topic)),
    ];

    private PackageJob[] ListPeerJobs() =>
    [
        Once("session-gate", "catch up with the sessions", Gate.RunAsync),
        Every(Second, "peers", "catch up with returned peers", Peers.CatchUpAfterAbsenceAsync),
        Every(ListenerRoster.CheckInterval, "announce", "announce itself", Roster.CheckAsync),
        Every(
            Context.Options.HeartbeatInterval, "heartbeat", "write its heartbeat",
            SendHeartbeatAsync) with { FirstDelay = Context.Options.HeartbeatInterval },
        Continuous("read-handovers", "read handovers", Handover.RunAsync),
        Continuous("write-handovers", "write handovers", _channel.WriteAsync),
        Every(PauseWatch.TickInterval, "find-pauses", "look for pauses", () => Pauses.Check()),
        Continuous("end-pauses", "catch up after a pause", Pauses.RunAsync)
            with { Finish = Pauses.CloseAsync },
    ];

    private PackageJob[] ListConnectionJobs() =>
    [
        Every(Context.Options.ReloadInterval, "reload", "reload its files", Access.Reload),
        Every(Tick, "connections", "check connections", CheckConnections),
        Every(StalledClients.Interval, "stalled", "check stalled clients", _stalled.CloseLargest),
        Every(Tick, "save-sessions", "save sessions", _upkeep.SaveProgressAsync)
            with { RetryDelay = ConnectionUpkeep.RetryDelay },
        Every(
            ConnectionUpkeep.DetailsInterval, "save-details", "save the details of clients",
            SaveDetailsAsync),
    ];

    private void CheckConnections()
    {
        _upkeep.CloseSilent();
        Peers.Check();
        Messages.Late.Check();
    }
}
