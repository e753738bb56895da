using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Gossip.Actors.Api;
using Gossip.Actors.Features.SharedDatabase;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Actors;

/// <summary>
/// Setup of an actor system that hosts a node. Opens the node's directory, key, store and port
/// before the system starts, so that errors in them are reported clearly. An application writes
/// <c>ActorSystem.Create("app", BootstrapSetup.Create()
/// .WithConfig(own.WithFallback(setup.Config)).And(setup))</c>, and starts the node in that system.
/// </summary>
public sealed class GossipSetup : Setup, IAsyncDisposable
{
    private const string EnabledTransports = SystemRequirements.EnabledTransports;

    private readonly TaskCompletionSource<GossipNode> _node =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly Lazy<Task> _end;
    private int _isTaken;
    private int _isAttached;

    private GossipSetup(
        NodeResources resources,
        SeatSetup? seat,
        GossipOptions options,
        GossipDependencies parts,
        bool isOwn,
        NodeClock clock,
        StageWatch stages)
    {
        (Stages, Seat) = (stages, seat);
        (Resources, Options, Parts, IsOwn, Clock) = (resources, options, parts, isOwn, clock);
        _end = new(() => resources.DisposeAsync().AsTask());
        var isInMemory = StoreFeatures.Of(resources.Store).IsInMemory;

        // Seats follow each other through their database, and copies could exhaust the memory.
        var application = options.HasSeat || isInMemory ? null
            : parts.IsHosted ? parts.NameApplication(options)
            : options.ApplicationName;
        Self = new(
            resources.Signer.Self,
            RandomSource.NextNumber(),
            options.Network,
            resources.Listener is { } listener
                ? options.Advertise ?? LanSegment.Dialable(listener.Address)
                : "")
        {
            Region = options.Region ?? "",
            HasNoDisk = options.EphemeralDisk || isInMemory,
            Application = application is null ? 0 : Buckets.HashOf(application),
        };
        Connections = new(
            resources.DialingTransport,
            resources.JoinListeners(),
            new(Self.Did, Self.ListenAddress, RandomSource.NextInRange(1, ushort.MaxValue))
            {
                Network = options.Network,
                Time = clock.Source,
                IsHub = options.Preset == GossipPreset.Hub,
            },
            Membership.Of(options, SeatHandshake.Of(seat?.Lease)),
            options,
            clock)
        {
            MembersReachActors = isOwn,
        };
    }

    /// <summary>
    /// Fallback for the application's own configuration. Outside of <c>akka.remote.gossip</c> it
    /// sets only names of its own, and selects Akka.Remote if the application chose no remoting.
    /// </summary>
    public Config Config => ConfigurationFactory
        .ParseString($"akka.actor.provider = \"{GossipActorRefProvider.TypeName}\"")
        .WithFallback(NodeSystem.RemotingOf(Options));

    internal NodeResources Resources { get; }

    /// <summary>Null unless the node runs in a seat of a shared database.</summary>
    internal SeatSetup? Seat { get; }

    internal GossipOptions Options { get; }

    internal GossipDependencies Parts { get; }

    /// <summary>Whether the actor system is the node's own, not an application's.</summary>
    internal bool IsOwn { get; }

    internal NodeClock Clock { get; }

    internal LocalNode Self { get; }

    internal PeerConnections Connections { get; }

    internal StageWatch Stages { get; }

    /// <summary>A store that the application has passed in outlives the node.</summary>
    internal StoreLifetime StoreLifetime =>
        StoreFeatures.Of(Resources.Store).Database is null && Parts.Store is null
            ? StoreLifetime.Process
        : Options.HasSeat ? StoreLifetime.Shared
        : Options.EphemeralDisk ? StoreLifetime.Deployment
        : StoreLifetime.Lasting;

    /// <summary>Completes when the node runs, or fails with the reason why it does not.</summary>
    internal Task<GossipNode> Node => _node.Task;

    /// <summary>Prepares a node for an application's actor system.</summary>
    /// <exception cref="GossipException">
    /// options-invalid, system-unfit, directory-…, key-…, store-…, address-…: with what to do.
    /// </exception>
    public static Task<GossipSetup> PrepareAsync(
        GossipOptions options,
        GossipDependencies parts,
        TimeProvider time,
        CancellationToken stop) => PrepareAsync(
        options, parts with { StartLogger = new DeferredLogger() }, isOwn: false, time, stop);

    /// <summary>
    /// Closes the node's store, port and directory. Called when the node stops or the system ends.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        if (Volatile.Read(ref _isTaken) == 0)
        {
            Fail(NeverStarted());
        }

        return new(_end.Value);
    }

    /// <summary>The error for those who wait for a node that will not start any more.</summary>
    internal static GossipException NeverStarted() => new(
        "not-started",
        "The application stopped before its node had started. Its log has the reason.");

    internal static async Task<GossipSetup> PrepareAsync(
        GossipOptions options, GossipDependencies parts, bool isOwn, TimeProvider time,
        CancellationToken stop)
    {
        Trimming.ThrowIfTrimmed();
        AkkaVersions.Check(AkkaVersions.Loaded);
        if (parts.SharedDatabase is { } source)
        {
            options = options with { SharedDatabase = source.ConnectionString };
        }

        if (parts.Store is not null || (parts.Signer is not null && options.Database is not null))
        {
            // The application has chosen this store or key, and knows how long it lasts.
            options = options with { AllowInMemory = true };
        }

        // Instances with identical settings cannot name themselves.
        if (options is { HasSeat: true, NodeName: null }
            && NodeName.IsValid(Environment.MachineName))
        {
            options = options with { NodeName = Environment.MachineName };
        }

        ThrowIfAny(options.Refusals(hasPeerSources: parts.PeerSources.Count > 0));
        ThrowIfAny([.. AkkaSettings.RefusalsOf(isOwn ? parts.Akka : "")]);
        var stages = new StageWatch(time, parts.StartLogger ?? NullLogger.Instance);
        using var measurement = stages.Begin(StartStage.Open);
        var (began, seat) = (time.GetTimestamp(), SeatSetup.For(options, parts, time));
        try
        {
            ThrowIfAny(
                await StartRefusals.FindAsync(options, parts, seat, stop).ConfigureAwait(false));
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }

        var resources = await NodeResources.PrepareAsync(options, parts, seat, isOwn, time, stop)
            .ConfigureAwait(false);
        try
        {
            // The next run can have another seat, so no file may describe this one.
            var used = options.HasSeat
                ? options with { DataDirectory = null, EphemeralDisk = false }
                : options;
            var clock = new NodeClock(time) { Preparation = time.GetElapsedTime(began) };
            return new(resources, seat, used, parts, isOwn, clock, stages);
        }
        catch (GossipException)
        {
            await resources.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The setup of an actor system; null when it was started without one.</summary>
    internal static GossipSetup? Of(ActorSystem system) =>
        system.Settings.Setup.Get<GossipSetup>() is { HasValue: true, Value: var found }
            ? found
            : null;

    /// <exception cref="GossipException">system-unfit: it was started without one.</exception>
    internal static GossipSetup Get(ActorSystem system) => Of(system) ?? throw Unfit(
        system,
        "was not started with a GossipSetup. With Akka.Hosting, call WithGossip. Otherwise, see "
        + "GossipSetup.");

    /// <summary>
    /// Adds the transport to those that the application enabled. Called when Akka has read all
    /// settings and has not started a transport yet. A list that the application wrote itself is
    /// not changed.
    /// </summary>
    internal PeerConnections Attach(ExtendedActorSystem system)
    {
        if (Interlocked.Exchange(ref _isAttached, 1) != 0)
        {
            return Connections;
        }

        Connections.AddTo(system);

        // Otherwise a system that fails to start would keep the directory and the port.
        system.RegisterOnTermination(() => _ = DisposeAsync().AsTask());
        var others = system.Provider is GossipActorRefProvider
            ? []
            : system.Settings.Config.GetStringList(EnabledTransports);
        var all = others.Append(RemoteTransport.ConfigPath).Distinct().Select(p => $"\"{p}\"");
        system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString(
            $"{EnabledTransports} = [{string.Join(", ", all)}]"));

        // An application that uses Akka.Remote itself keeps its threads as they are.
        if (IsOwn || system.Provider is GossipActorRefProvider)
        {
            system.Settings.InjectTopLevelFallback(
                ConfigurationFactory.ParseString(HandOffExecutor.ForRemoting));
        }

        if (!IsOwn)
        {
            var plan = Options.Times.StopPlanIn(Parts.FindHostTime(system));
            AkkaShutdown.LengthenPhase(plan.Longest, system.Settings);
        }

        return Connections;
    }

    /// <summary>Claims the setup for a node; a system hosts one in its lifetime.</summary>
    /// <exception cref="GossipException">system-unfit: why it can have none.</exception>
    internal static GossipSetup Take(ActorSystem system)
    {
        var setup = Get(system);
        if (SystemRequirements.ProblemOf((ExtendedActorSystem)system) is { } problem)
        {
            throw Unfit(system, problem);
        }

        return Interlocked.Exchange(ref setup._isTaken, 1) == 0
            ? setup
            : throw Unfit(system, "already has a node, or had one. Start another actor system.");
    }

    internal void Complete(GossipNode node) => _node.TrySetResult(node);

    internal void Fail(Exception reason)
    {
        _node.TrySetException(reason);

        // Marks the exception as observed, in case no caller awaits the node.
        _ = _node.Task.Exception;
    }

    private static void ThrowIfAny(IReadOnlyList<string> refusals)
    {
        if (refusals.Count > 0)
        {
            throw new GossipException("options-invalid", string.Join("; ", refusals));
        }
    }

    private static GossipException Unfit(ActorSystem system, string why) =>
        new("system-unfit", $"The actor system '{system.Name}' {why}");
}
