using System.Collections.Concurrent;
using Akka.Actor;

namespace Gossip.Actors.Node.Frame.Effects;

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

    /// <summary>The topics that have heard of each link. No other needs to know that it ends.
    /// </summary>
    private readonly ConcurrentDictionary<Link, ConcurrentDictionary<TopicId, bool>> _met = new();

    /// <summary>The last report of each topic, whose guests must hear of the next one.</summary>
    private readonly ConcurrentDictionary<TopicId, Signal.TopicCarried> _reports = new();

    /// <summary>Every actor that runs a state machine, and its mailbox.</summary>
    public IEnumerable<(MachineId Id, IActorRef Actor, SignalQueue Queue)> All =>
        Routes.Select(route => (route.Key, route.Value.Actor, route.Value.Queue));

    /// <summary>Adds an actor. The session of a guest gets only the topics that concern it.
    /// </summary>
    public void Add(MachineId id, IActorRef actor, SignalQueue queue, Guest? guest = null) =>
        RoutesOf(id)[id] = new(actor, queue, guest);

    public void Remove(MachineId id) => RoutesOf(id).TryRemove(id, out _);

    /// <summary>Returns the actor that runs a state machine.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public IActorRef ActorOf(MachineId id) =>
        RoutesOf(id).GetValueOrDefault(id)?.Actor ?? throw CallErrors.Stopped;

    public void Tell(Signal signal)
    {
        NoteMeeting(signal);
        var (some, all) = Routing.Of(signal);
        foreach (var id in some)
        {
            TellOne(id, signal);
        }

        switch (all)
        {
            case Routing.Everyone.Topics when signal is Signal.PeerDown down:
                TellTopicsOfLink(down);
                break;
            case Routing.Everyone.Sessions when signal is Signal.TopicCarried carried:
                TellConcernedSessions(carried);
                break;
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

    /// <summary>A topic keeps a claim that arrives before the subscription of its link.</summary>
    private void NoteMeeting(Signal signal)
    {
        switch (signal)
        {
            case Signal.Subscribed(var link, _, var topic, true):
                NoteMeeting(link, topic);
                break;
            case Signal.Received(var link, _, GossipMessage.LogGuard guard, _):
                NoteMeeting(link, guard.Topic);
                break;
        }
    }

    private void NoteMeeting(Link link, TopicId topic) =>
        _met.GetOrAdd(link, _ => new())[topic] = true;

    private void TellTopicsOfLink(Signal.PeerDown down)
    {
        _met.TryRemove(down.Link, out var topics);
        foreach (var topic in topics?.Keys ?? [])
        {
            _routes.GetValueOrDefault(new MachineId.Topic(topic))
                ?.Actor.Tell(down, ActorRefs.NoSender);
        }
    }

    private void TellConcernedSessions(Signal.TopicCarried carried)
    {
        _reports.TryRemove(carried.Topic, out var before);
        if (!carried.IsLeft)
        {
            _reports[carried.Topic] = carried;
        }

        // A hub can have requests for each site, and they concern only the guests of that site.
        var judged = carried;
        if (CompanionTopics.SourceOfRequests(carried.Name) is { } source && !carried.IsLeft)
        {
            (judged, before) = (_reports.GetValueOrDefault(source, carried), null);
        }

        foreach (var (_, route) in _sessions)
        {
            if (route.Guest is not { } guest || guest.MayBeConcernedWith(judged)
                || (before is not null && guest.MayBeConcernedWith(before)))
            {
                route.Actor.Tell(carried, ActorRefs.NoSender);
            }
        }
    }

    private IEnumerable<KeyValuePair<MachineId, Route>> Routes => _routes.Concat(_sessions);

    private ConcurrentDictionary<MachineId, Route> RoutesOf(MachineId id) =>
        id is MachineId.Session ? _sessions : _routes;

    private sealed record Route(IActorRef Actor, SignalQueue Queue, Guest? Guest);
}
