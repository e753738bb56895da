using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>
/// Decides on which links a topic's entries are pushed. All subscribers are in the mesh until there
/// are more than <c>mesh.degree-max</c>; then it keeps <c>mesh.degree</c> of them: half are the
/// nearest, for speed, and half are random, so that the network stays in one piece. Source:
/// GossipSub v1.1, without its heartbeat: a mesh that became too small is repaired at once.
/// </summary>
internal sealed class TopicMesh(TopicId topic, GossipMeshOptions options, Func<ulong> draw)
{
    private readonly SortedDictionary<Link, MeshLink> _links = [];
    private ImmutableHashSet<Link> _outside = [];
    private MeshLink[]? _all;
    private bool _isChanged;
    private TimeSpan _retryAt = TimeSpan.MaxValue;

    /// <summary>Links to all peers that carry the topic.</summary>
    public MeshLink[] All => _all ??= [.. _links.Values];

    public IEnumerable<MeshLink> Members => All.Where(link => link.IsInMesh);

    /// <summary>Whether every subscriber is in the mesh.</summary>
    public bool IsWhole => _outside.IsEmpty;

    public MeshLink? Find(Link link) => _links.GetValueOrDefault(link);

    /// <summary>The link to this node, if it is in the mesh.</summary>
    public MeshLink? MemberOf(Did did) =>
        Array.Find(All, link => link.IsInMesh && link.Did.Equals(did));

    public void Add(Signal.Subscribed subscribed)
    {
        _isChanged |= _links.TryAdd(subscribed.Link, new(subscribed));
        _all = null;
    }

    public void Remove(Link link)
    {
        _isChanged |= _links.Remove(link);
        _all = null;
    }

    /// <summary>The peer wants this link in the mesh. It must have kept its backoff.</summary>
    public void Graft(Link from, ClockReading now, Outbox outbox)
    {
        if (Find(from) is not { } link)
        {
            outbox.Refuse(RefusalCode.MessageUnexpected,
                $"{from}: a graft for a topic that the peer has not joined");
            return;
        }

        var isTooSoon = !link.IsInMesh && link.BackoffEnd > now.Elapsed;
        if (isTooSoon)
        {
            outbox.Refuse(RefusalCode.GraftTooSoon, $"{from}: {link.BackoffEnd - now.Elapsed}");
        }

        link.IsWantedByPeer = true;
        _isChanged = true;
        if (isTooSoon || Members.Count(member => member != link) >= options.DegreeMax)
        {
            Prune(link, options.Backoff, now, outbox);
        }
        else if (!link.IsWanted)
        {
            // The peer may have a prune of ours on its way: it hears that this is over.
            link.IsWanted = true;
            outbox.Send(from, new GossipMessage.Graft(topic));
        }
    }

    /// <summary>
    /// Takes in a peer that brought what the mesh did not, while most of the mesh is of no use:
    /// there may be more silent strangers than honest peers. Source: GossipSub's opportunistic
    /// grafting.
    /// </summary>
    public void Welcome(MeshLink link, ClockReading now, Outbox outbox)
    {
        if (!link.IsInMesh && link.BackoffEnd <= now.Elapsed
            && Members.Count(member => member.IsUseful) < options.Degree / 2)
        {
            Graft(link, outbox);
            _isChanged = true;
        }
    }

    /// <summary>The peer takes this link out of the mesh.</summary>
    public void Prune(Link from, TimeSpan backoff, ClockReading now)
    {
        if (Find(from) is { } link)
        {
            link.IsWantedByPeer = false;
            link.BackoffEnd = now.Elapsed + backoff;
            _isChanged = true;
        }
    }

    /// <summary>
    /// Tells a peer that pushes outside the mesh that it does: this topic was restarted, there or
    /// here.
    /// </summary>
    public void Correct(Link from, ClockReading now, Outbox outbox)
    {
        if (Find(from) is { IsInMesh: false } link)
        {
            var rest = link.BackoffEnd > now.Elapsed
                ? link.BackoffEnd - now.Elapsed
                : TimeSpan.Zero;
            outbox.Send(from, new GossipMessage.Prune(topic, rest));
        }
    }

    /// <summary>
    /// Grafts and prunes until the mesh is within its bounds, and tells
    /// <see cref="VersionVectors"/> who is outside. False when nothing can have changed.
    /// </summary>
    public bool Balance(ClockReading now, Outbox outbox)
    {
        if (!_isChanged && now.Elapsed < _retryAt)
        {
            return false;
        }

        Grow(now, outbox);
        Shrink(now, outbox);
        _isChanged = false;
        var outside = _links.Values.Where(link => !link.IsInMesh).Select(link => link.Link);
        if (!_outside.SetEquals(outside))
        {
            _outside = [.. outside];
            outbox.Tell(new Signal.MeshChanged(topic, _outside));
        }

        return true;
    }

    /// <summary>Repeats who is outside, to state machines that may not know it any more.</summary>
    public void Restate(Outbox outbox)
    {
        if (!IsWhole)
        {
            outbox.Tell(new Signal.MeshChanged(topic, _outside));
        }
    }

    /// <summary>
    /// Puts so many of the nearest links first, of those that ever brought something if there are
    /// any, and the others in a random order.
    /// </summary>
    public MeshLink[] Ranked(IEnumerable<MeshLink> links, int nearest)
    {
        var shuffled = links.OrderBy(_ => draw()).ToArray();
        return
        [
            .. shuffled.OrderByDescending(link => link.IsUseful).ThenBy(link => link.RoundTrip)
                .Take(nearest).Union(shuffled),
        ];
    }

    private void Grow(ClockReading now, Outbox outbox)
    {
        var members = Members.ToArray();
        var wanted = _links.Count <= options.DegreeMax ? _links.Count
            : members.Length < options.DegreeMin ? options.Degree
            : members.Length;
        var outbound = options.OutboundMin - members.Count(link => link.IsOutbound);
        var others = Ranked(_links.Values.Where(link => !link.IsInMesh), options.Degree / 2);
        var free = others.Where(link => link.BackoffEnd <= now.Elapsed).ToArray();
        MeshLink[] grafted =
        [
            .. free.Where(link => link.IsOutbound).Take(outbound)
                .Union(free.Take(wanted - members.Length)),
        ];
        Array.ForEach(grafted, link => Graft(link, outbox));

        if (_retryAt <= now.Elapsed)
        {
            _retryAt = TimeSpan.MaxValue; // Its timer has rung.
        }

        // One timer at a time: none is ever cancelled, and a peer chooses its backoff.
        if (_retryAt == TimeSpan.MaxValue
            && members.Length + grafted.Length < wanted && others.Length > grafted.Length)
        {
            var rest = others.Except(grafted).Min(link => link.BackoffEnd) - now.Elapsed;
            rest = rest < options.Backoff ? rest : options.Backoff;
            _retryAt = now.Elapsed + rest;
            outbox.After(rest, new Signal.PullDue(topic));
        }
    }

    private void Graft(MeshLink link, Outbox outbox)
    {
        // Most peers agree; one that does not says so.
        (link.IsWanted, link.IsWantedByPeer) = (true, true);
        outbox.Count(Counter.LinksGrafted);
        outbox.Send(link.Link, new GossipMessage.Graft(topic));
    }

    private void Shrink(ClockReading now, Outbox outbox)
    {
        if (Members.Count() <= options.DegreeMax)
        {
            return;
        }

        var members = Ranked(Members, options.Degree / 2);
        var kept = members.Where(link => link.IsOutbound).Take(options.OutboundMin)
            .Union(members)
            .Take(options.Degree);
        foreach (var link in members.Except(kept).ToArray())
        {
            // No backoff: whoever has too few links now may come back at once.
            Prune(link, TimeSpan.Zero, now, outbox);
        }
    }

    private void Prune(MeshLink link, TimeSpan backoff, ClockReading now, Outbox outbox)
    {
        link.IsWanted = false;
        link.BackoffEnd = now.Elapsed + backoff;
        outbox.Count(Counter.LinksPruned);
        outbox.Send(link.Link, new GossipMessage.Prune(topic, backoff));
    }
}
