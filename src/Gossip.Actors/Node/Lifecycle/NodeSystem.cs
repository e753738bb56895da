using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// The actor system that a node lives in: one of its own, which ends with it, or an application's.
/// </summary>
internal sealed class NodeSystem
{
    /// <summary>Time for all members to agree that this one leaves.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>Time for some members to learn that this one is down.</summary>
    private static readonly TimeSpan DownTimeout = TimeSpan.FromSeconds(0.5);

    private readonly PeerConnections _connections;
    private readonly bool _isOwn;
    private IActorRef? _membership;

    public NodeSystem(ActorSystem system, GossipSetup setup, NodeLifecycle lifecycle)
    {
        (System, _connections, _isOwn) = (system, setup.Connections, setup.IsOwn);
        lifecycle.OnStop(StopStage.Actors, stop => stop.WaitForActorsAsync(EndAsync()));
    }

    public ActorSystem System { get; }

    /// <summary>Whether the system joins a cluster of nodes.</summary>
    public bool IsMember => _membership is not null;

    /// <summary>
    /// Fallback configuration that lets a system host a node; outside of <c>akka.remote.gossip</c>
    /// it sets only names of its own.
    /// </summary>
    public static Config RemotingOf(GossipOptions options) => ConfigurationFactory
        .ParseString($"{SignalMailbox.Path}.signals-max = {options.Sizes.MailboxMax}")
        .WithFallback(Resource("remoting.conf"));

    /// <summary>Configuration of a system of the node's own.</summary>
    /// <param name="options">Options of the node.</param>
    /// <param name="akka">HOCON with akka { … } that overrides the defaults; may be empty.</param>
    /// <exception cref="GossipException">options-invalid: the HOCON cannot be read.</exception>
    public static Config ConfigOf(GossipOptions options, string akka) => Parse(akka)
        .WithFallback(ConfigurationFactory.ParseString(
            $"akka.actor.provider = {(options.Cluster ? "cluster" : "remote")}"))
        .WithFallback(Resource("akka.conf"))
        .WithFallback(RemotingOf(options));

    /// <summary>Starts a system of the node's own.</summary>
    /// <exception cref="GossipException">options-invalid: Akka.NET refuses the HOCON.</exception>
    public static ActorSystem Start(GossipSetup setup, ILogger logger)
    {
        using var measurement = setup.Stages.Begin(StartStage.Build);
        var config = ConfigOf(setup.Options, setup.Parts.Akka);
        ActorSystem system;
        try
        {
            system = ActorSystem.Create(
                RemoteAddress.SystemName, BootstrapSetup.Create().WithConfig(config).And(setup));
        }
        catch (Exception e) when (setup.Parts.Akka.Length > 0 && e is not GossipException)
        {
            // Akka.NET has no single type of exception for a value that it cannot use.
            throw Invalid(e.GetBaseException());
        }

        system.ActorOf(AkkaLog.Of(logger), "gossip-log");
        return system;
    }

    /// <summary>Joins the cluster when the node runs; members then become peers.</summary>
    public void AddCluster(NodeFrame frame, PeerAdministration peers)
    {
        if (!_isOwn || !frame.Node.Options.Cluster)
        {
            return;
        }

        frame.Effects.Reports.Vanished +=
            member => _membership?.Tell(new ClusterMembership.Vanished(member));
        var (node, report) = (frame.Node, (Action<StatusView>)frame.Outputs.Show);
        frame.Lifecycle.OnStart(StartStage.Intake, () => _membership = System.ActorOf(
            ActorProps.Of<ClusterMembership>(() => new(node, peers, report, _connections)),
            ClusterMembership.Name));
    }

    /// <summary>Removes a member that is gone for good from the cluster's list.</summary>
    public void Remove(string member) =>
        _membership?.Tell(new ClusterMembership.Remove(member));

    /// <summary>
    /// Leaves the cluster and ends the system. Without a coordinated shutdown, since a system can
    /// have only one in its lifetime.
    /// </summary>
    private async Task EndAsync()
    {
        if (!_isOwn)
        {
            await _connections.CloseAsync().ConfigureAwait(false);
            return;
        }

        if (_membership is not null)
        {
            System.Stop(_membership);
            await LeaveAsync(Cluster.Get(System), _connections.Time).ConfigureAwait(false);
        }

        await System.Terminate().ConfigureAwait(false);
    }

    /// <summary>
    /// Leaves the cluster. That needs the agreement of all members, which a dead one cannot give;
    /// then this node marks itself as down, which needs none.
    /// </summary>
    private static async Task LeaveAsync(Cluster cluster, TimeProvider time)
    {
        // A node that has not joined cannot leave, and would wait for ever.
        if (cluster.IsTerminated || cluster.State.Members.IsEmpty)
        {
            return;
        }

        var left = cluster.LeaveAsync();
        await RealTime.WaitInShutdownAsync(left, LeaveTimeout, time).ConfigureAwait(false);
        if (!left.IsCompleted)
        {
            cluster.Down(cluster.SelfAddress);
            await RealTime.WaitInShutdownAsync(left, DownTimeout, time).ConfigureAwait(false);
        }
    }

    private static Config Resource(string name) => ConfigurationFactory.FromResource(
        $"Gossip.Actors.{name}", typeof(NodeSystem).Assembly);

    /// <exception cref="GossipException">options-invalid: the HOCON cannot be read.</exception>
    public static Config Parse(string akka)
    {
        try
        {
            return akka.Length == 0 ? Config.Empty : ConfigurationFactory.ParseString(akka);
        }
        catch (Exception e) when (e is FormatException or ConfigurationException)
        {
            throw Invalid(e);
        }
    }

    /// <summary>After its first line a message may contain the whole text, with passwords.
    /// </summary>
    private static GossipException Invalid(Exception e) => new(
        "options-invalid", $"akka {{ … }}: {e.Message.Split('\n')[0].TrimEnd(' ', '\r', ':')}");
}
