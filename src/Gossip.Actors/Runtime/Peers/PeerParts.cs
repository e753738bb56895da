using Gossip.Actors.Discovery;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that find its peers, and remember them and their clocks.</summary>
internal sealed class PeerParts
{
    /// <param name="frame">The node's frame.</param>
    /// <param name="sources">The application's sources of addresses.</param>
    /// <param name="resolvesNames">Whether bootstrap addresses are those of a network.</param>
    /// <param name="isSecretNew">Whether the command has just created the member secret.</param>
    /// <param name="removeMember">Removes a member from the Akka cluster.</param>
    public PeerParts(
        NodeFrame frame, IReadOnlyList<IPeerSource> sources, bool resolvesNames, bool isSecretNew,
        Action<string> removeMember)
    {
        var (node, outputs, lifecycle) = (frame.Node, frame.Outputs, frame.Lifecycle);
        Known = new(node.Options.DataDirectory);
        Administration = new(
            node, frame.Storage, outputs.Calls, frame.Facts, outputs.PeerHistory, outputs.Status,
            frame.Router, frame.Topics, frame.Dialer, removeMember);
        Expectations = new(
            node, Administration, frame.Facts, outputs.PeerHistory, Known, sources.Count > 0,
            isSecretNew);
        var history = new PeerHistoryUpkeep(node, outputs.PeerHistory, Administration.FindInvited);
        var clock = new ClockUpkeep(
            node, new(frame.Storage.Features.Database, node.Options.DataDirectory));
        var gate = frame.Dialer.Owner = new PeerGate(
            node.Options, frame.Topics, frame.Facts.Members, frame.Effects.Reports,
            new(frame.System, node.Logger), frame.Roles.Of<IPeerRelations>());

        frame.Problems.AddSource(() => ClockProblems.Of(node.Clock.Judge()));
        frame.Problems.AddSource(outputs.PeerProblems.FindOutdated);
        lifecycle.OnStart(StartStage.State, stop => clock.BeginAsync(frame.Jobs, stop));
        lifecycle.OnStart(StartStage.Actors, AwaitClockWitness);
        lifecycle.OnStart(StartStage.Actors, _ => frame.Connections.Ages.StartAsync());
        lifecycle.OnStart(StartStage.Services, () => history.Start(frame.Jobs));
        lifecycle.OnStart(StartStage.Peers, AcceptAndFindPeers);
        lifecycle.OnStop(StopStage.Save, stop => stop.WaitAsync(clock.Ended));
        lifecycle.OnStop(
            StopStage.Close, _ => Task.WhenAll(Known.Saved, history.Ended).IgnoreFailureAsync());

        void AwaitClockWitness()
        {
            if (Expectations.ExpectsClockWitness && frame.Facts.Siblings?.ConfirmsClock != true)
            {
                node.Clock.AwaitWitness(node.Options.Times.CatchUpTimeout);
            }
        }

        void AcceptAndFindPeers()
        {
            // The waits for other nodes run from here, however long the start has taken.
            AwaitClockWitness();
            frame.Facts.Contact.Start(node.Now.Elapsed);
            frame.Dialer.Accept();
            var names = resolvesNames ? BootstrapNames.WantedBy(node) : [];
            Administration.FindPeers(sources.Concat(names), frame.Jobs);
            if (node.Options.Discovery.Multicast == MulticastMode.On)
            {
                var screen = new LanScreen(
                    node.Options, frame.Dialer.Membership, gate, isSecretNew, node.Logger);
                Administration.FindPeers(
                    [new LanPeers(node.Options, screen, node.Time)], frame.Jobs);
            }
        }
    }

    public KnownPeersFile Known { get; }

    public PeerAdministration Administration { get; }

    public PeerExpectations Expectations { get; }
}
