using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Api.Options;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Messaging.Publishing;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Protocol;

namespace Gossip.TestKit.Tester;

/// <summary>Builds the parts of a node that one topic actor needs, and runs the actor.</summary>
internal sealed class StandaloneActor : IAsyncDisposable
{
    private const string Name = "actor";

    private const string SystemConfig = """
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          loggers = []
          log-dead-letters = off
          coordinated-shutdown.run-by-clr-shutdown-hook = off
        }
        """;

    /// <summary>The first failure ends a delivery, so that a handler runs once for each.</summary>
    private static readonly GossipOptions NodeOptions =
        new() { AllowInMemory = true, Sizes = new() { ActorFailuresMax = 1 } };

    private static readonly StopPlan Plan = new(2 * Deadline.Default);

    private readonly TopicActorTesterOptions _options;
    private readonly TopicName _topic;
    private readonly ActorSystem _system;
    private readonly NodeContext _node;
    private readonly NodeOutputs _outputs;
    private TopicActorsFeature? _running;

    public StandaloneActor(TopicActorTesterOptions options)
    {
        (_options, _topic) = (options, TopicText.Parse(options.Topic).Name);
        TopicName[] joined = [_topic, .. options.Topics.Select(text => TopicText.Parse(text).Name)];
        Log = new(options.LoggerFactory.CreateLogger("Gossip"));
        _system = options.System ?? ActorSystem.Create("tester", SystemConfig);
        if (options.System is null)
        {
            _system.ActorOf(AkkaLog.Of(Log));
        }

        // The clock in the options only dates messages, and may stand still.
        var (self, time) = (LocalTopics.Author, Clocks.Default);
        _node = new(new(self, 1, "test", ""), NodeOptions, new(time), Log, default);
        _outputs = new(_node);
        Topics = new(_system, _outputs.Watermarks, options.TimeProvider);
        Array.ForEach(joined, Topics.Join);
    }

    public StateProblemLogger Log { get; }

    public LocalTopics Topics { get; }

    public TopicActorProgress Progress { get; private set; } = null!;

    /// <summary>The position of the last entry of the actor's topic.</summary>
    public long End => _outputs.Watermarks.Of(Progress.Topic);

    private TopicActorsFeature Running =>
        _running ?? throw new ObjectDisposedException(nameof(TopicActorTester));

    public async Task StartAsync(
        Func<TopicActor> create, MessageTypes messages, CancellationToken stop)
    {
        var options = _options.ActorOptions with
        {
            OnFailure = _options.ActorOptions.OnFailure.WithoutDefaultRetries(),
        };
        var actors = new TopicActorsFeature(new(
            _node, new(Topics.Store), _outputs.Watermarks, _outputs.Facts, _outputs.ReaderWatch,
            _outputs.ReplayHolds, _outputs.Events, Topics, messages, new(_node, Topics.Store),
            new(NodeOptions, _system, new())));
        await actors.AttachAsync(new(_topic, Name, create) { Options = options }, stop)
            .ConfigureAwait(false);
        (_running, Progress) = (actors, actors.Find(_topic, Name));
    }

    public Task AppendAsync(Payload payload)
    {
        _ = Running;
        PublishValidator.Check([payload], NodeOptions.Sizes);
        return Topics.AppendAsync(_topic, [payload]);
    }

    public Task ResumeAsync(bool skip, CancellationToken stop) =>
        Running.ResumeAsync(_topic, Name, skip, stop);

    /// <summary>Stops the actor as a node does, which saves its state.</summary>
    public async Task StopAsync()
    {
        using var actors = Running;
        _running = null;
        await actors.StopAsync(Plan).ConfigureAwait(false);
    }

    /// <summary>Stops the actor without saving its state, and cancels its handler.</summary>
    public async Task KillAsync()
    {
        using var actors = Running;
        _running = null;
        if (!_system.WhenTerminated.IsCompleted)
        {
            _system.Stop(Progress.Actor);
            await Task.WhenAny(Progress.Actor.WatchAsync(), _system.WhenTerminated)
                .ConfigureAwait(false);
        }

        await actors.StopAsync(Plan).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (_running is not null)
        {
            await KillAsync().ConfigureAwait(false);
        }

        if (_options.System is null)
        {
            await _system.Terminate().ConfigureAwait(false);
        }
    }
}
