using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Upkeep;

namespace Gossip.Mqtt.Connections;

/// <summary>Builds the parts that all connections share, and runs their background work.</summary>
internal sealed class ListenerParts
{
    /// <summary>Long enough for a peer's new session or worker to become known here.</summary>
    private static readonly TimeSpan GroupCleanupInterval = TimeSpan.FromSeconds(5);

    /// <summary>A store that hangs must not keep the listener from stopping.</summary>
    private static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(2);

    private readonly HandoverChannel _channel;
    private readonly UndatedSessions _undated;
    private readonly ConnectionUpkeep _upkeep;
    private readonly StalledClients _stalled;
    private readonly QueueSaver _queueSaver;
    private readonly RetainedQuota _retained;
    private readonly MemoryReader? _memory;

    private ListenerParts(
        ListenerContext context, PeerWatch peers, IrreversibleSteps steps, ListenerTopic topic,
        ListenerTopic clientsTopic, Bookmark end, StartAt clientsEnd, MemoryRoute? memory)
    {
        Silence = new(context);
        Steps = steps;
        Peers = peers;
        Context = context;
        Topic = topic;
        ClientsTopic = clientsTopic.Values.Topic;
        Memory = memory;
        Quota = new(context.Options.MaxRecordBytes, context.Node.LatestMemoryLimit, context.Time)
        {
            MemoryUsed = () => context.Node.LatestMemoryUsed,
        };
        _retained = new(context, topic, () => Quota.HasAuthenticated);
        Writer = new(topic, _retained, memory);
        Figures = new(this, () => _retained.Count);
        Messages = new(context, topic);
        Clients = new(context.Options.MaxConnections);
        Roster = new(context, clientsTopic) { MemoryTopic = memory?.Topic };
        Records = new(context, clientsTopic)
        {
            FindPassedTime = () => peers.HasMetPeer ? null : Roster.AnnouncedBeforeStartAt,
        };
        _channel = new(context, topic, clientsTopic, clientsEnd);
        Handover = new(context, Roster, _channel, Clients);
        Pauses = new(context, Handover);
        Gate = new(context, peers, steps);
        Wills = new(context, topic, Records, Roster, peers, _retained);
        Exchanges = new(context, topic, Messages);
        Live = new(context, Messages, Clients, end);
        _memory = memory is null
            ? null
            : new(context, memory, Live, Messages.Late.ForAnotherTopic());
        CatchUp = new(Messages, Live);
        var queues = new QueueStore(clientsTopic.Values);
        _queueSaver = new(context, Messages, queues, Records, steps);
        Queues = new(context, topic.Values.Topic, Messages, queues, _queueSaver);
        Shared = SharedSubscriptions.Create(context, topic.Values.Topic, peers, memory);
        Salvaged = new(context, Records, Exchanges);
        Directory = new(context, Records, Clients, Roster, Quota, Silence, peers, Salvaged);
        Settler = new(context, Records, Wills, Directory, Clients, Silence, Gate, steps);
        _undated = new(context, Records, Directory, steps);
        _upkeep = new(Clients, Records, Live, Pauses);
        Restarts = new(context, Messages, clientsTopic, Records, Directory, peers);
        _stalled = new(Clients, context.Options.MaxStalledBytes);
        ToClients = new(context, topic.Values.Topic, Live);
        FromClients = new(context);
    }

    public ListenerContext Context { get; }

    public string ClientsTopic { get; }

    public required AccessControl Access { get; init; }

    public ListenerTopic Topic { get; }

    /// <summary>Null unless the options ask for a memory topic.</summary>
    public MemoryRoute? Memory { get; }

    public MessageStore Messages { get; }

    public MessageWriter Writer { get; }

    public FigureSource Figures { get; }

    public WillPublisher Wills { get; }

    public SessionStore Records { get; }

    public ClientRegistry Clients { get; }

    public LiveReader Live { get; }

    public CatchUpScheduler CatchUp { get; }

    public OfflineQueues Queues { get; }

    public SharedRestarts Restarts { get; }

    public SharedSubscriptions Shared { get; }

    public PeerWatch Peers { get; }

    public IrreversibleSteps Steps { get; }

    public ListenerRoster Roster { get; }

    public SessionHandover Handover { get; }

    public PauseWatch Pauses { get; }

    public SessionGate Gate { get; }

    public ExchangeStore Exchanges { get; }

    public SalvagedRecords Salvaged { get; }

    public RecordQuota Quota { get; }

    public SessionDirectory Directory { get; }

    public SessionSettler Settler { get; }

    public ListenerSilence Silence { get; }

    public RequestsToClients ToClients { get; }

    public RequestsFromClients FromClients { get; }

    /// <summary>Opens both topics, and catches up with the node's peers.</summary>
    public static async Task<ListenerParts> OpenAsync(
        ListenerContext context, CancellationToken stop)
    {
        var (node, options, _, _) = context;
        var access = new AccessControl(options, context.Time, context.Reports.Logger);
        var retention = new LatestOptions { Keep = options.Keep, KeepBytes = options.KeepBytes };
        var messages =
            await node.OpenLatestAsync(options.Topic, retention, stop).ConfigureAwait(false);
        node.NoteMqttTopic(messages.Topic);
        var memory = MemoryRoute.Create(context, messages.Topic);
        var expiry = new LatestOptions { KeepDeletions = SessionStore.KeepExpired };
        var records =
            await node.OpenLatestAsync(options.ClientsTopic, expiry, stop).ConfigureAwait(false);
        var steps = new IrreversibleSteps(context, records.Topic);
        var peers = new PeerWatch(context, steps);
        var entries = await node.CountAsync(new(records.Topic), 0, stop).ConfigureAwait(false);
        var hasCaughtUp =
            await peers.CatchUpAsync(isFirstStart: entries == 0, stop).ConfigureAwait(false);
        var topic = new ListenerTopic(context, messages, peers);
        var end = await new MessageStore(context, topic).FindEndAsync(stop).ConfigureAwait(false);
        var clientsEnd =
            await node.ResolveStartAsync(records.Topic, StartAt.Now, stop).ConfigureAwait(false);
        var clientsTopic = new ListenerTopic(context, records, peers);
        var parts = new ListenerParts(
            context, peers, steps, topic, clientsTopic, end, clientsEnd.FromPosition, memory)
        {
            Access = access,
        };
        await (parts._memory?.CheckAsync(stop) ?? Task.CompletedTask).ConfigureAwait(false);
        await parts.Roster.OpenAsync(stop).ConfigureAwait(false);
        await parts.Gate.CheckAsync(hasCaughtUp, records.Topic, stop).ConfigureAwait(false);
        await parts.ToClients.EnsureStartedAsync(stop).ConfigureAwait(false);
        return parts;
    }

    public Task RunAsync(CancellationToken stop)
    {
        var retry = ListenerContext.RetryDelay;
        var tick = ConnectionUpkeep.Interval;
        Task[] inMemory = _memory is null ? [] :
        [
            Repeat("read its memory topic", retry, _memory.RunAsync),
            Repeat("check its memory topic", tick, _memory.CheckAsync),
        ];
        return Task.WhenAll(
        [
            .. inMemory,
            Repeat("read new messages", retry, Live.RunAsync),
            Repeat("reload its files", Context.Options.ReloadInterval, _ => ReloadFiles()),
            .. Enumerable.Range(0, CatchUpScheduler.PassesMax)
                .Select(_ => Repeat("read stored messages", retry, CatchUp.RunAsync)),
            Repeat("follow the offline queues", retry, _queueSaver.WatchAsync),
            Repeat("follow the sessions", retry, Directory.RunAsync),
            Repeat("read replaced sessions", retry, Directory.FollowLosersAsync),
            Repeat("read earlier replaced sessions", retry, Directory.ReadLosersOnceAsync),
            Repeat("save salvaged sessions", PauseWatch.TickInterval, Salvaged.SaveAsync),
            Repeat(
                "delete replaced amendments", tick,
                _ => Directory.DeleteReplacedAsync(Gate.Opened.IsCompleted, stop)),
            Repeat("catch up with the sessions", retry, Gate.RunAsync),
            Repeat("catch up with returned peers", retry, Peers.CatchUpAfterAbsenceAsync),
            Repeat("announce itself", ListenerRoster.CheckInterval, Roster.CheckAsync),
            Repeat("read handovers", retry, Handover.RunAsync),
            Repeat("write handovers", retry, _channel.WriteAsync),
            Repeat("look for pauses", PauseWatch.TickInterval, _ => CheckForPause()),
            Repeat("catch up after a pause", retry, Pauses.RunAsync),
            Repeat("start its responder", tick, ToClients.EnsureStartedAsync),
            Repeat("check connections", tick, _ => CheckConnections()),
            Repeat("check stalled clients", StalledClients.Interval, _ => CheckStalled()),
            Repeat("save sessions", tick, _upkeep.SaveProgressAsync),
            Repeat(
                "save the details of clients", ConnectionUpkeep.DetailsInterval, SaveDetailsAsync),
            Repeat("end abandoned sessions", tick, Settler.SettleDueAsync),
            Repeat("date the ends of sessions", retry, _undated.ReviseAsync),
            Repeat("write its heartbeat", Context.Options.HeartbeatInterval, SendHeartbeatAsync),
            Repeat("follow the retained messages", retry, _retained.RunAsync),
            Repeat("check skipped shared messages", GroupCleanupInterval, Restarts.RepairAsync),
            Repeat(
                "leave unused topics", LeftoverTopics.Interval,
                _ => LeftoverTopics.LeaveEmptyAsync(Context.Node, stop)),
            Repeat(
                "delete unused groups", GroupCleanupInterval,
                _ => Shared.DeleteUnusedAsync(Directory.SharedFilters, stop)),
        ]);

        Task Repeat(string name, TimeSpan pause, Func<CancellationToken, Task> work) =>
            Context.RepeatAsync(name, pause, work, stop);
    }

    /// <summary>Fills the offline queues until it is stopped, and then saves them.</summary>
    public async Task RunQueuesAsync(CancellationToken stop)
    {
        await Context.RepeatAsync(
            "collect messages for absent clients", OfflineQueues.Interval,
            _ => Queues.ExtendAsync(Directory.Resumable, Live.Place, stop), stop)
            .ConfigureAwait(false);
        await Queues.SaveChangedAsync().ConfigureAwait(false);
    }

    public Task SendHeartbeatAsync(CancellationToken stop) =>
        Settler.SendHeartbeatAsync(Live.Place, stop);

    /// <summary>Only other listeners read the details of this one's connected clients.</summary>
    public Task SaveDetailsAsync(CancellationToken stop) =>
        Roster.Serving is [] ? Task.CompletedTask : _upkeep.SaveDetailsAsync(stop);

    /// <summary>Tells the other listeners that this one has ended.</summary>
    public async Task WithdrawAsync()
    {
        using var timeout = new CancellationTokenSource(WithdrawTimeout, Context.Time);
        await Roster.WithdrawAsync(timeout.Token).ConfigureAwait(false);
    }

    private Task ReloadFiles()
    {
        Access.Reload();
        return Task.CompletedTask;
    }

    private Task CheckForPause()
    {
        Pauses.Check();
        return Task.CompletedTask;
    }

    private Task CheckStalled()
    {
        _stalled.CloseLargest();
        return Task.CompletedTask;
    }

    private Task CheckConnections()
    {
        _upkeep.CloseSilent();
        Peers.Check();
        Messages.Late.Check();
        return Task.CompletedTask;
    }
}
