using Gossip.Actors.Api.Packages;
using Gossip.AspNetCore.SignalR.Clients;
using Gossip.AspNetCore.SignalR.Instances;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// One instance's end of the backplane, which all hubs share. It builds the parts and runs their
/// jobs. All instances of an application read and write one memory topic, and each knows only
/// its own connections, groups and users.
/// </summary>
internal sealed class Backplane
{
    public const long TopicBytesMax = 32 << 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>An instance that does not answer delays a start by this much.</summary>
    private static readonly TimeSpan IntroductionTimeout = TimeSpan.FromSeconds(3);

    private readonly Inbox _inbox;
    private readonly Roster _roster;
    private readonly BackplaneProblems _problems;

    public Backplane(InstanceContext context)
    {
        Context = context;
        _problems = new(context.Node, context.Topic, context.Time, context.Logger);
        _roster = new(context);
        Outbox = new(context);
        Pauses = new(context);
        Rounds = new(context, Outbox, _roster);
        Window = new(context, Outbox, Rounds);
        Calls = new(context, Outbox, Window, _roster);
        Dispatcher = new(this, _problems);
        Departure = new(this, _roster);
        _inbox = new(context, Outbox, _roster, Dispatcher);
    }

    public InstanceContext Context { get; }

    public BackplaneOutbox Outbox { get; }

    public SendWindow Window { get; }

    public SendPauses Pauses { get; }

    public FlushRounds Rounds { get; }

    public RemoteCalls Calls { get; }

    public Dispatcher Dispatcher { get; }

    public Departure Departure { get; }

    public LocalHubs Hubs { get; } = new();

    public ClientResults Results { get; } = new();

    /// <summary>
    /// Completes when the other instances know this one, or after a short time. Before that, they
    /// would take its connections for nonexistent.
    /// </summary>
    public Task Introduced { get; private set; } = Task.CompletedTask;

    public void Start(CancellationToken stop)
    {
        var problems = Context.Node.AddProblemSource(_problems.Find);
        var jobs = new PackageJobs(Context.Node)
        {
            Time = Context.Time,
            DescribeFailure = _problems.DescribeFailure,
        };
        stop.Register(problems.Dispose);
        stop.Register(jobs.Dispose);
        stop.Register(EndWaits);
        NodeShutdown.AddFlush(Context.Node, end => Departure.LeaveAsync(isLastChance: true, end));
        Array.ForEach(DescribeJobs(), job => jobs.Start(job, stop));
        Introduced = IntroduceAsync(stop);
    }

    /// <inheritdoc cref="SendWindow.QueueAsync"/>
    public Task QueueAsync(Delivery delivery)
    {
        var queued = Window.QueueAsync(delivery);
        Departure.NoteMessage();
        return queued;
    }

    public PendingJoin BeginJoin(Sender? caller) => new(Context, Rounds.Begin(), caller);

    /// <summary>
    /// Lets an instance skip the messages so far, unless a client or a call may need them. A job
    /// would otherwise wait behind a burst for the confirmation of its own message.
    /// </summary>
    public bool TryForgoEarlierMessages()
    {
        var now = Context.Now;
        if (Hubs.HaveHadClients || Calls.HasAsked)
        {
            return false;
        }

        _inbox.IgnoreLossesBefore(now);
        return true;
    }

    private PackageJob[] DescribeJobs() =>
    [
        // Each pass waits for its own batch, so no pause is needed.
        new("signalr-send", "publish", Outbox.PublishNextAsync)
        {
            Interval = TimeSpan.Zero,
            RetryDelay = TimeSpan.Zero,
            Finish = CloseAsync,
        },
        new("signalr-confirm", "wait for the other instances", Window.ConfirmNextAsync)
        {
            Interval = TimeSpan.Zero,
            HasLongPasses = true,
            RetryDelay = RetryDelay,
            HasRecovered = () => true,
        },
        new("signalr-read", "read its topic", ReadAsync)
        {
            RetryDelay = RetryDelay,
            HasRecovered = () => true,
        },
        new("signalr-heartbeat", "watch the other instances", _ => Tick())
        {
            Interval = Context.HeartbeatInterval,
            RetryDelay = RetryDelay,
        },
        new("signalr-catch-up", "find the other instances", CatchUpAsync)
        {
            RetryDelay = RetryDelay,
        },
    ];

    private async Task IntroduceAsync(CancellationToken stop)
    {
        using var late = new CancellationTokenSource(IntroductionTimeout, Context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        Task flush = Rounds.FlushAsync(either.Token);
        await flush.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        // The inbox ignores repetitions and counts losses, so a retry needs no position.
        await foreach (var message in Context.Node
            .SubscribeAsync<byte[]>(Context.Topic, null, stop).ConfigureAwait(false))
        {
            _inbox.Receive(message.Author, message.Value);
        }
    }

    private Task Tick()
    {
        _inbox.Review();
        Calls.Review();
        Rounds.Repeat();
        Pauses.RemoveEnded();
        if (!Outbox.HasLeft)
        {
            Outbox.PostUncounted(new Heartbeat());
        }

        return Task.CompletedTask;
    }

    private async Task CatchUpAsync(CancellationToken stop)
    {
        var hasReachedMembers =
            await Context.Node.WaitForCatchUpAsync(Context.Topic, stop).ConfigureAwait(false);
        _roster.EndCatchUp(hasReachedMembers);
        Calls.Review();
    }

    /// <summary>If the node stops first, no job is left to answer a call or to time it out.
    /// </summary>
    private async Task CloseAsync()
    {
        await Outbox.CloseAsync().ConfigureAwait(false);
        EndWaits();
    }

    private void EndWaits()
    {
        Calls.Close();
        Rounds.Close();
        Window.Close();
        _roster.EndCatchUp(hasReachedMembers: false);
    }
}
