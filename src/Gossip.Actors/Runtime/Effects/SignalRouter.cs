using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Sends each signal to the actors that <see cref="Routing"/> names, by the ids of their state
/// machines. Never waits.
/// </summary>
internal sealed class SignalRouter(Action<Signal> onUndeliverable)
{
    private readonly ConcurrentDictionary<MachineId, Route> _routes = new();

    /// <summary>
    /// The sessions, kept apart: each new topic is announced to them, and a search among all topics
    /// would cost more with every topic.
    /// </summary>
    private readonly ConcurrentDictionary<MachineId, Route> _sessions = new();

    /// <summary>Every actor that runs a state machine, and its mailbox.</summary>
    public IEnumerable<(MachineId Id, IActorRef Actor, SignalQueue Queue)> All =>
        Routes.Select(route => (route.Key, route.Value.Actor, route.Value.Queue));

    public void Add(MachineId id, IActorRef actor, SignalQueue queue) =>
        RoutesOf(id)[id] = new(actor, queue);

    public void Remove(MachineId id) => RoutesOf(id).TryRemove(id, out _);

    /// <summary>Returns the actor that runs a state machine.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public IActorRef ActorOf(MachineId id) =>
        RoutesOf(id).GetValueOrDefault(id)?.Actor ?? throw CallErrors.Stopped;

    public void Tell(Signal signal)
    {
        var (some, all) = Routing.Of(signal);
        foreach (var id in some)
        {
            TellOne(id, signal);
        }

        switch (all)
        {
            case Routing.Everyone.Topics:
                TellAll(id => id is MachineId.Topic, signal);
                break;
            case Routing.Everyone.Sessions:
                TellSessions(signal);
                break;
        }
    }

    public void TellSessions(Signal signal)
    {
        foreach (var (_, route) in _sessions)
        {
            route.Actor.Tell(signal, ActorRefs.NoSender);
        }
    }

    public void TellAll(Func<MachineId, bool> which, Signal signal)
    {
        foreach (var (id, route) in Routes)
        {
            if (which(id))
            {
                route.Actor.Tell(signal, ActorRefs.NoSender);
            }
        }
    }

    public void TellOne(MachineId id, Signal signal)
    {
        if (RoutesOf(id).TryGetValue(id, out var route))
        {
            route.Actor.Tell(signal, ActorRefs.NoSender);
        }
        else
        {
            onUndeliverable(signal);
        }
    }

    private IEnumerable<KeyValuePair<MachineId, Route>> Routes => _routes.Concat(_sessions);

    private ConcurrentDictionary<MachineId, Route> RoutesOf(MachineId id) =>
        id is MachineId.Session ? _sessions : _routes;

    private sealed record Route(IActorRef Actor, SignalQueue Queue);
}
