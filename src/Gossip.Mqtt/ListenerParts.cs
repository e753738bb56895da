using System.IO.Pipelines;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Administration;
using Gossip.Mqtt.Connections;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Upkeep;

namespace Gossip.Mqtt;

/// <summary>Builds the parts of a listener, and gives each the others that it uses.</summary>
internal sealed partial class ListenerParts : IConnectionFactory
{
    /// <summary>A store that hangs must not keep the listener from stopping.</summary>
    private static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(2);

    private readonly HandoverChannel _channel;
    private readonly UndatedSessions _undated;
    private readonly ConnectionUpkeep _upkeep;
    private readonly StalledClients _stalled;
    private readonly QueueSaver _queueSaver;
    private readonly RetainedQuota _retained;
    private readonly SilentWorkers _silentWorkers;
    private readonly SharedRelay _relay;
    private readonly SharedQuota _sharedQuota;
    private readonly MemoryReader? _memory;

    private ListenerParts(
        ListenerContext context, PackageJobs jobs, PeerWatch peers, IrreversibleSteps steps,
        ListenerTopic topic, ListenerTopic clientsTopic, TopicPlace end, StartAt clientsEnd,
        MemoryRoute? memory, AccessControl access)
    {
        Access = access;
        Jobs = jobs;
        Steps = steps;
        Peers = peers;
        Context = context;
        Topic = topic;
        ClientsTopic = clientsTopic.Values.Topic;
        Memory = memory;
        var memoryLimit = NodeStore.LatestMemoryLimit(context.Node);
        Quota = new(context.Options.MaxRecordBytes, memoryLimit, context.Time)
        {
            MemoryUsed = () => NodeStore.LatestMemoryUsed(context.Node),
        };
        _retained = new(context, topic, () => Quota.HasAuthenticated);
        Writer = new(topic, _retained, memory);
        Messages = new(context, topic);
        Clients = new(context.Options.MaxConnections);
        Roster = new(context, clientsTopic) { MemoryTopic = memory?.Topic };
        Silence = new(context, Roster);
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
        Salvaged = new(context, Records, Exchanges);
        Directory = new(context, Records, Clients, Roster, Quota, Silence, peers, Salvaged);
        _silentWorkers = new(context, Roster.FindRun);
        _relay = new(context, ClientsTopic)
        {
            Absent = new AbsentMembers(context, Directory, Clients, access, steps, _silentWorkers),
            IsEnabled = access.HasAclFile,
            MessagesTopic = topic.Values.Topic,
        };
        Shared = SharedSubscriptions.Create(
            context, StartJob, topic.Values.Topic, peers, _relay, memory);
        _sharedQuota = new(context.Options.MaxSharedSubscriptions, Shared, Directory);
        Settler = new(context, Records, Wills, Directory, Clients, Silence, Gate, steps);
        _undated = new(context, Records, Directory, steps);
        _upkeep = new(Clients, Records, Live, Pauses);
        Restarts = new(context, Messages, clientsTopic, Records, Directory, peers);
        _stalled = new(Clients, context.Options.MaxStalledBytes);
        ToClients = new(context, topic.Values.Topic, Live);
        FromClients = new(context);
        Figures = new(context, Clients, Live, Directory, () => _retained.Count);
    }

    public ListenerContext Context { get; }

    public PackageJobs Jobs { get; }

    public string ClientsTopic { get; }

    public AccessControl Access { get; }

    public ListenerTopic Topic { get; }

    /// <summary>Null unless the options ask for a memory topic.</summary>
    public MemoryRoute? Memory { get; }

    public MessageStore Messages { get; }

    public PublishWriter Writer { get; }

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
        ListenerContext context, PackageJobs jobs, CancellationToken stop)
    {
        var (node, options, _, _) = context;
        var access = new AccessControl(options, context.Time, context.Reports.Logger);

        // The listener has its own rules for catching up.
        var own = new LatestOptions { WaitForCatchUp = false, AllowMessagesWithoutKey = true };
        var retention = own with { Keep = options.Keep, KeepBytes = options.KeepBytes };

        // A client's writes catch up with a shared database only once, when it connects.
        var messages = NodeSeats.WithoutCatchUp(
            await node.OpenLatestAsync(options.Topic, retention, stop).ConfigureAwait(false));
        MqttHooks.Of(node).NoteTopic(messages.Topic);
        var memory = MemoryRoute.Create(context, messages.Topic);
        var expiry = own with { KeepDeletions = SessionStore.KeepExpired };
        var records = NodeSeats.WithoutCatchUp(
            await node.OpenLatestAsync(options.ClientsTopic, expiry, stop).ConfigureAwait(false));
        var steps = new IrreversibleSteps(context, records.Topic);
        var peers = new PeerWatch(context, steps);
        var entries = await NodeStore.CountEntriesAsync(node, records.Topic, stop)
            .ConfigureAwait(false);
        var hasCaughtUp =
            await peers.CatchUpAsync(isFirstStart: entries == 0, stop).ConfigureAwait(false);
        var topic = new ListenerTopic(context, messages, peers);
        var end = await new MessageStore(context, topic).FindEndAsync(stop).ConfigureAwait(false);
        var clientsEnd =
            await node.ResolveStartAsync(records.Topic, StartAt.Now, stop).ConfigureAwait(false);
        var clientsTopic = new ListenerTopic(context, records, peers);
        var parts = new ListenerParts(
            context, jobs, peers, steps, topic, clientsTopic, end, clientsEnd.FromPosition, memory,
            access);
        await AttemptAsync(parts._memory?.CheckAsync(stop)).ConfigureAwait(false);
        await parts.Roster.OpenAsync(stop).ConfigureAwait(false);
        await parts.Gate.CheckAsync(hasCaughtUp, records.Topic, stop).ConfigureAwait(false);
        await AttemptAsync(parts.ToClients.EnsureStartedAsync(stop)).ConfigureAwait(false);
        return parts;
    }

    public ClientList CreateClientList() => new(
        Context, Directory, Clients, () => new ClientView(Context, Queues, Roster, Silence));

    public ClientActions CreateActions(ClientList clients) =>
        new(Context, Wills, Records, Roster, Handover, Pauses, Gate, Directory, clients);

    public ListenerProblems CreateProblems() => new(Context, Access, Topic, Clients, Gate);

    public ClientConnection CreateConnection(ClientLink link) => new(
        Context, Access, Handover, this, link);

    public ConnectScreen CreateScreen(ConnectionControl control, PipeReader input) =>
        new(Context, Records, Pauses, Gate, control, input);

    public SessionLifecycle CreateLifecycle(SessionHandover.Ticket ticket)
    {
        var loader = new SessionLoader(
            Context, Messages, Exchanges, Queues, Live, Roster, Peers, ticket.Claim.Control);
        return new(
            Context, Wills, Records, Live, Shared, Steps, Handover, Pauses, Exchanges, Quota,
            loader, ticket);
    }

    public PacketSender CreateSender(ActiveSession session, PipeWriter output)
    {
        var figures = new FigureSchedule(Context, Figures, session);
        var bridge = session.Replay is { } replay
            ? new BridgeReturn(Context, Topic, Messages, Live, Exchanges, session, replay)
            : null;
        return new(Context, CatchUp, Messages, session, figures, bridge, output);
    }

    public PublishBatcher CreateBatcher(
        ActiveSession session, PacketSender sender, Func<Task> recoverIfPaused,
        CancellationToken abort) =>
        new(Context, Writer, ToClients, FromClients, session, sender, recoverIfPaused, abort);

    public SubscriptionChanges CreateSubscriptionChanges(
        ActiveSession session, PacketSender sender) => new(
        Context, Messages, Records, Live, Restarts, Shared, Quota, _sharedQuota, session,
        sender);

    public EarlyMessages CreateEarlyMessages(
        ConnectionControl control, ConnectionTerms terms, DateTimeOffset? sentAt) =>
        new(Context, Writer, FromClients, control, terms, sentAt);

    /// <summary>Tells the other listeners that this one has ended.</summary>
    public async Task WithdrawAsync()
    {
        using var timeout = new CancellationTokenSource(WithdrawTimeout, Context.Time);
        await Roster.WithdrawAsync(timeout.Token).ConfigureAwait(false);
    }

    /// <summary>Waits for work that the listener can start without.</summary>
    private static async Task AttemptAsync(Task? work)
    {
        try
        {
            await (work ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // A job repeats the work, and reports the failure.
        }
    }
}
