using System.Collections.Concurrent;
using Akka.Actor;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Keeps the node connected, <c>/user/gossip/peers</c>. It runs a <see cref="PeerBook"/>, which
/// chooses the addresses to dial. It dials them, and asks its parent to start a session for each
/// new connection.
/// </summary>
internal sealed class PeerBookActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, NodeFacts facts,
    PeerConnections dialer, ConnectionTable connections)
    : RestartingActor(machine, node, effects)
{
    private readonly ActorSystem _system = Context.System;
    private readonly IActorRef _supervisor = Context.Parent;

    /// <summary>A bootstrap address that led to this node is dialed again, but reported once.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> _ownAddresses = new();

    protected override IEnumerable<Signal> InitialSignals =>
        facts.Restrictions is { } restrictions ? [restrictions] : [];

    protected override Task<IStateMachine> CreateAsync() => Task.FromResult<IStateMachine>(
        new PeerBook(
            Node.Self, Node.Options, RandomSource.NewGenerator(), [.. facts.Discovered.All]));

    protected override void Perform(Effect effect)
    {
        if (effect is Effect.Dial dial)
        {
            _ = DialAsync(dial.Address, dial.WantsNewPeer);
        }
        else
        {
            base.Perform(effect);
        }
    }

    private async Task DialAsync(string address, bool wantsNewPeer)
    {
        try
        {
            var dialed = await dialer.DialAsync(address, Node.Stopping).ConfigureAwait(false);
            if (wantsNewPeer && !dialed.IsOpen)
            {
                return;
            }

            var remote = dialed.RemoteAddress;
            var acceptor = ActorPaths.AcceptorAt(
                _system, remote.WithProtocol($"akka.{remote.Protocol}"));
            _supervisor.Tell(connections.AddDialed(dialed, address, acceptor), ActorRefs.NoSender);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // Whatever it was: who waits for the result would else wait for ever.
            var isSelf = e is TransportException { IsSelf: true };
            if (isSelf && _ownAddresses.TryAdd(address, true))
            {
                Effects.Reports.Refuse(RefusalCode.SelfDialed, e.Message);
            }

            // Several addresses can lead to one instance, whose refusal applies to all of them.
            var refusal = (e as TransportException)?.Problem;
            var code = isSelf ? GoodbyeCode.SelfDial : GoodbyeCode.None;
            Effects.Router.Tell(new Signal.DialFailed(address, code, e.Message)
            {
                Answered = refusal is { IsOtherDatabase: true } ? refusal.Peer : null,
                IsOccupied = e is TransportException { IsSilent: true }
                    || (refusal is not null && Node.Options.HasMembers),
            });
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }
}
