using Gossip.Actors.Discovery;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Registers the steps with which a node begins to accept and look for peers, and the jobs that
/// remember them and their clocks.
/// </summary>
internal static class PeerSteps
{
    /// <param name="frame">The node's frame.</param>
    /// <param name="peers">It gets the addresses that are found.</param>
    /// <param name="expected">Whether a peer is likely to confirm the clock.</param>
    /// <param name="known">The stop waits until it is saved.</param>
    /// <param name="sources">The application's sources of addresses.</param>
    /// <param name="resolvesNames">Whether bootstrap addresses are those of a network.</param>
    /// <param name="isSecretNew">Whether the command has just created the member secret.</param>
    public static void AddTo(
        NodeFrame frame, PeerAdministration peers, PeerExpectations expected, KnownPeersFile known,
        IReadOnlyList<IPeerSource> sources, bool resolvesNames, bool isSecretNew)
    {
        var (node, outputs, lifecycle) = (frame.Node, frame.Outputs, frame.Lifecycle);
        var history = new PeerHistoryUpkeep(node, outputs.PeerHistory, peers.FindInvited);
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
            StopStage.Close, _ => Task.WhenAll(known.Saved, history.Ended).IgnoreFailureAsync());

        void AwaitClockWitness()
        {
            if (expected.ExpectsClockWitness && frame.Facts.Siblings?.ConfirmsClock != true)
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
            peers.FindPeers(sources.Concat(names), frame.Jobs);
            if (node.Options.Discovery.Multicast == MulticastMode.On)
            {
                var screen = new LanScreen(
                    node.Options, frame.Dialer.Membership, gate, isSecretNew, node.Logger);
                peers.FindPeers([new LanPeers(node.Options, screen, node.Time)], frame.Jobs);
            }
        }
    }
}
