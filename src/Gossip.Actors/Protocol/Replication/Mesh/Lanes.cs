using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>
/// Decides to whom entries are pushed. In the mesh each log has a lane on each link: it carries
/// entries, or heads only. A peer that brings what <c>mesh.sources</c> other links brought first is
/// choked, so that a log's lanes become the tree of its fastest ways; a peer whose head names what
/// no push brought is unchoked. Nothing depends on it: a push may always be lost. Source: the
/// receive flags of Secure Scuttlebutt's epidemic broadcast trees.
/// </summary>
internal sealed class Lanes(
    TopicState topic, TopicMesh mesh, EntryValidator rules, Did self, GossipOptions options)
{
    /// <summary>Entries remembered, to know a copy without reading the store.</summary>
    private const int RecentMax = 1024;

    /// <summary>Sources remembered of logs that only heads have named.</summary>
    private const int UnknownLogsMax = 1024;

    /// <summary>Logs that are counted for people; a topic may have many thousands.</summary>
    private const int ViewedLogsMax = 1000;

    private readonly Dictionary<LogId, LogSource> _sources = [];

    /// <summary>Entries that were new here, and whether they were pushed on.</summary>
    private readonly Dictionary<EntryId, bool> _recent = [];

    private readonly Queue<EntryId> _oldest = [];

    /// <summary>The peers with the same store. They are in no mesh, and only told to read it.
    /// </summary>
    private readonly SortedDictionary<Link, Did> _sharers = [];

    public bool SharesStore(Link link) => _sharers.ContainsKey(link);

    /// <summary>Takes which peers carry the topic, and what they want pushed.</summary>
    public void Hear(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Subscribed { IsSubscribed: true, SharesStore: true } sharer:
                _sharers[sharer.Link] = sharer.Did;
                break;
            case Signal.Subscribed { IsSubscribed: true } subscribed:
                mesh.Add(subscribed);
                break;
            case Signal.Subscribed(var link, _, _, _):
                mesh.Remove(link);
                _sharers.Remove(link);
                break;
            case Signal.PeerDown(var link, _):
                mesh.Remove(link);
                _sharers.Remove(link);
                break;
            case Signal.Received(var link, _, GossipMessage.MeshControl control, var bytes):
                Hear(link, control, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
        }
    }

    /// <summary>
    /// Keeps the mesh within its bounds. Where the source of a log has left it, this log is
    /// unchoked on all other links: its next entry finds the fastest way that is left.
    /// </summary>
    public void Balance(ClockReading now, Outbox outbox)
    {
        if (!mesh.Balance(now, outbox))
        {
            return;
        }

        var orphans = _sources.Where(source => !source.Value.AllAre(IsInMesh))
            .Select(source => source.Key).ToArray();
        Array.ForEach(orphans, log => _sources.Remove(log));

        // Where no other link ever brought the log, it is asked of all; but not one that a peer may
        // have made up.
        var unheard = orphans.Where(log => topic.Logs.ContainsKey(log)
            && !mesh.Members.Any(link => link.Choked.Contains(log))).ToHashSet();
        foreach (var link in mesh.Members)
        {
            var choked = Array.FindAll(
                orphans, log => link.Choked.Contains(log) || unheard.Contains(log));
            link.Choked.ExceptWith(choked);
            foreach (var part in choked.Chunk(WireLimits.ChokesMax))
            {
                outbox.Send(link.Link, new GossipMessage.Unchoke(topic.Id, [.. part]));
            }
        }
    }

    /// <summary>Pushes entries that this node wrote, in one log after the other.</summary>
    public void PushOwn(Entry[] entries, Predicate<Did> isRecipient, Outbox outbox)
    {
        Push(entries, null, outbox, isRecipient);
        if (entries.Length > 0)
        {
            TellSharers(isRecipient, outbox);
        }
    }

    /// <summary>Tells the peers with the same store that it has changed.</summary>
    public void TellSharers(Predicate<Did> isRecipient, Outbox outbox)
    {
        foreach (var (link, peer) in _sharers)
        {
            if (isRecipient(peer))
            {
                outbox.Send(link, GossipMessage.Announcement.OfChange(topic.Id));
            }
        }
    }

    /// <summary>
    /// Takes entries from a shared store. Those that its other nodes have written are pushed on,
    /// because a peer outside that store may be connected only to this node.
    /// </summary>
    public void RelayFollowed(Entry[] entries, Outbox outbox)
    {
        if (mesh.All.Length > 0)
        {
            Remember(entries, arePushed: true);
            var written = Array.FindAll(entries, e => _sharers.ContainsValue(e.Header.Log.Author));
            Push(written, default(Link), outbox);
        }
    }

    /// <summary>Takes new entries that a peer pushed, and pushes them on at once.</summary>
    public void Relay(Link from, Entry[] entries, Outbox outbox)
    {
        foreach (var run in ByLog(entries))
        {
            var log = run[0].Header.Log;
            if (mesh.Find(from) is { IsInMesh: true } link && !link.Choked.Contains(log))
            {
                link.IsUseful = true;
                _sources[log] = _sources.TryGetValue(log, out var source)
                    ? source.Led(from, options.Mesh.Sources)
                    : new(from, Missed: 0);
            }
        }

        Remember(entries, arePushed: true);
        Push(entries, from, outbox);
    }

    /// <summary>
    /// Takes new entries that came as an answer. Few are pushed on, for a backlog is long; but
    /// if a push brings one after all, others wait for it. Who brings what a push should have
    /// brought pushes this log from now on: the peer that only named it may bring nothing.
    /// </summary>
    public void Take(Link from, Entry[] answer, ClockReading now, Outbox outbox)
    {
        // Only the newest entry whose push failed goes on: else each node below would wait and ask.
        Entry[] missed = [.. answer.Where(entry => entry.Dot is var (log, seq)
            && _sources.GetValueOrDefault(log).Missed == seq
            && topic.Logs[log].Holdings.Last == seq)];
        Remember(missed, arePushed: true);
        Remember(answer, arePushed: false);
        Push(missed, from, outbox);
        if (answer.Length == 0 || mesh.Find(from) is not { } link)
        {
            return;
        }

        link.IsUseful = true;
        mesh.Welcome(link, now, outbox);
        foreach (var (log, seq) in answer.Select(entry => entry.Dot))
        {
            if (link.IsInMesh && _sources.TryGetValue(log, out var source)
                && source.Link != from && source.Missed == seq)
            {
                Unchoke(link, log, seq, outbox);
            }
        }
    }

    /// <summary>
    /// Returns those of the pushed entries that may be new. A link on which others came
    /// too late is choked.
    /// </summary>
    public ImmutableArray<Entry> Sort(
        Link from, ImmutableArray<Entry> pushed, ClockReading now, Outbox outbox)
    {
        if (!pushed.IsEmpty)
        {
            mesh.Correct(from, now, outbox);
        }

        if (pushed.Any(IsHeld))
        {
            Choke(from, [.. pushed.Where(IsHeld)], outbox);
        }

        if (!pushed.Any(IsCopy))
        {
            return pushed;
        }

        var entries = pushed.ToLookup(IsCopy);
        outbox.Count(Counter.EntriesDuplicate, entries[true].Count());

        // Checked again: an id covers neither signature nor payloads, and these are other bytes.
        var late = entries[true]
            .Where(entry => _recent.TryGetValue(entry.Id, out var isPushed) && !isPushed
                && rules.RefusalOf(entry) is null && rules.IsSigned(entry))
            .ToArray();
        Array.ForEach(late, entry => _recent[entry.Id] = true);
        Push(late, from, outbox);
        return [.. entries[false]];
    }

    /// <summary>
    /// A peer's head names entries that no push brought in time: from now on it pushes this log.
    /// One peer is enough for each head. An author pushes to its own links anyway.
    /// </summary>
    public void Miss(Link from, LogDigest shown, Outbox outbox)
    {
        // Counted by what is held here: a peer may claim any head.
        var log = shown.Log;
        var next = (topic.Logs.GetValueOrDefault(log)?.Holdings.Last ?? 0) + 1;
        if (mesh.Find(from) is not { IsInMesh: true } link
            || (mesh.MemberOf(log.Author) is { } author && !author.Choked.Contains(log))
            || _sources.GetValueOrDefault(log).Missed >= next
            || _sources.Count >= topic.Logs.Count + UnknownLogsMax)
        {
            return;
        }

        Unchoke(link, log, next, outbox);
    }

    /// <summary>Removes a log that a memory topic no longer remembers.</summary>
    public void Forget(LogId log)
    {
        _sources.Remove(log);
        foreach (var link in mesh.All)
        {
            link.Chosen.Remove(log);
            link.Choked.Remove(log);
        }
    }

    /// <summary>Counts the lanes of each link, of all logs that this node writes or was pushed.
    /// </summary>
    public ImmutableArray<LaneView> Views
    {
        get
        {
            var logs = topic.Logs.Keys
                .Select(log => (Log: log, Source: SourceOf(log)?.Link))
                .Where(lane => lane.Source is not null || lane.Log.Author.Equals(self))
                .Take(ViewedLogsMax)
                .Select(lane => (lane.Log, lane.Source, Sent: SentTo(lane.Log, lane.Source)))
                .ToArray();
            return [.. mesh.All.Select(link => ViewOf(link, logs))];
        }
    }

    private static LaneView ViewOf(
        MeshLink link, (LogId Log, Link? Source, HashSet<Link> Sent)[] logs)
    {
        var (first, entries, heads) = (0, 0, 0);
        foreach (var (log, source, sent) in logs)
        {
            first += source == link.Link ? 1 : 0;
            entries += sent.Contains(link.Link) ? 1 : 0;
            heads += source == link.Link || sent.Contains(link.Link)
                || log.Author.Equals(link.Did) ? 0 : 1;
        }

        return new($"{link.Did}", link.IsInMesh, first, entries, heads);
    }

    private HashSet<Link> SentTo(LogId log, Link? from)
    {
        var (links, isPushed) = Possible(log, from);
        return [.. Chosen(log, links, isPushed).Select(link => link.Link)];
    }

    private void Unchoke(MeshLink link, LogId log, long missed, Outbox outbox)
    {
        _sources[log] = new(link.Link, missed);
        link.Choked.Remove(log);
        outbox.Send(link.Link, new GossipMessage.Unchoke(topic.Id, [log]));
    }

    private void Hear(
        Link from, GossipMessage.MeshControl control, ClockReading now, Outbox outbox)
    {
        switch (control)
        {
            case GossipMessage.Graft:
                mesh.Graft(from, now, outbox);
                break;
            case GossipMessage.Prune(_, var backoff):
                mesh.Prune(from, backoff, now);
                break;
            case GossipMessage.Choke(_, var logs):
                Choose(from, logs, isPushed: false);
                break;
            case GossipMessage.Unchoke(_, var logs):
                Choose(from, logs, isPushed: true);
                break;
        }
    }

    /// <summary>The peer chose what it gets of these logs. Of unknown ones nothing is kept.
    /// </summary>
    private void Choose(Link from, ImmutableArray<LogId> logs, bool isPushed)
    {
        foreach (var log in logs.Where(topic.Logs.ContainsKey))
        {
            mesh.Find(from)?.Chosen[log] = isPushed;
        }
    }

    private void Choke(Link from, Entry[] copies, Outbox outbox)
    {
        if (mesh.Find(from) is not { } link)
        {
            return;
        }

        link.IsUseful = true;
        ImmutableArray<LogId> slower =
        [
            .. copies.Select(entry => entry.Header.Log).Distinct()
                .Where(log => SourceOf(log) is { } source && source.Link != from
                    && !Keep(from, log) && link.Choked.Add(log)),
        ];
        if (!slower.IsEmpty)
        {
            outbox.Send(from, new GossipMessage.Choke(topic.Id, slower));
        }
    }

    /// <summary>Lets one more link push a log; false when there are enough.</summary>
    private bool Keep(Link link, LogId log)
    {
        var source = _sources[log];
        if (!source.All.Contains(link) && source.All.Length < options.Mesh.Sources)
        {
            _sources[log] = source = source with { Others = [.. source.All[1..], link] };
        }

        return source.All.Contains(link);
    }

    private bool IsHeld(Entry entry) => topic.Logs.TryGetValue(entry.Header.Log, out var log)
        && log.Holds(entry.Header.Seq);

    /// <summary>Whether this very entry is held here, as far as memory tells.</summary>
    private bool IsCopy(Entry entry) =>
        topic.Logs.TryGetValue(entry.Header.Log, out var log)
        && (log.IdAt(entry.Header.Seq) == entry.Id
            || (_recent.ContainsKey(entry.Id) && log.Holds(entry.Header.Seq)));

    private void Remember(Entry[] entries, bool arePushed)
    {
        foreach (var entry in entries)
        {
            if (_recent.TryAdd(entry.Id, arePushed))
            {
                _oldest.Enqueue(entry.Id);
            }

            if (_oldest.Count > RecentMax)
            {
                _recent.Remove(_oldest.Dequeue());
            }
        }
    }

    private void Push(
        Entry[] entries, Link? from, Outbox outbox, Predicate<Did>? isRecipient = null)
    {
        foreach (var run in ByLog(entries))
        {
            var links = LinksFor(run[0].Header.Log, from);
            links = isRecipient is null ? links : Array.FindAll(links, l => isRecipient(l.Did));
            if (links.Length == 0)
            {
                continue;
            }

            foreach (var message in Announcements.Of(topic.Id, run, isRelayed: from is not null))
            {
                foreach (var link in links)
                {
                    outbox.Send(link.Link, message);
                }
            }
        }
    }

    /// <summary>The links that get entries of this log; none if it came from there.</summary>
    private MeshLink[] LinksFor(LogId log, Link? from)
    {
        var (links, isPushed) = Possible(log, from);
        if (from is not null && isPushed)
        {
            Begin(log, links);
        }

        return Chosen(log, links, isPushed);
    }

    private static MeshLink[] Chosen(LogId log, MeshLink[] links, bool isPushed) => Array.FindAll(
        links, link => link.Chosen.TryGetValue(log, out var isChosen) ? isChosen : isPushed);

    /// <summary>
    /// The links that may get entries of this log. Until a peer has chosen, it gets them; but where
    /// the author and all others are in this node's mesh, most likely all are in the author's too.
    /// </summary>
    private (MeshLink[] Links, bool IsPushed) Possible(LogId log, Link? from)
    {
        // Sessions hear only after the commit who may not read any more. That itself all may hear.
        var (readers, isPolicy) = (topic.Permissions.Readers, topic.IsPolicyLog(log));
        return (
            Array.FindAll(mesh.All, link => link.IsInMesh && options.Push && topic.IsScopeTold
                && link.Link != from && (isPolicy || readers.Allow(link.Did))
                && (from is null || !link.Did.Equals(log.Author))),
            from is null || !mesh.IsWhole || mesh.MemberOf(log.Author) is null);
    }

    /// <summary>
    /// Chooses for the peers, if none has: of a log that is new here a few get the entries, the
    /// others heads.
    /// </summary>
    private void Begin(LogId log, MeshLink[] links)
    {
        if (links.Any(link => link.Chosen.ContainsKey(log)))
        {
            return;
        }

        var first = options.Mesh.FirstLinks;
        var ranked = links.Length > first ? mesh.Ranked(links, first - 1) : links;
        foreach (var (index, link) in ranked.Index())
        {
            link.Chosen[log] = index < first;
        }
    }

    /// <summary>The link that was first with the last entries of a log; else null.</summary>
    public MeshLink? SourceOf(LogId log) =>
        _sources.TryGetValue(log, out var source) && IsInMesh(source.Link)
            ? mesh.Find(source.Link)
            : null;

    private bool IsInMesh(Link link) => mesh.Find(link) is { IsInMesh: true };

    private static Entry[][] ByLog(Entry[] entries) => entries switch
    {
        [] => [],
        [_] => [entries],
        _ => [.. entries.GroupBy(entry => entry.Header.Log).Select(log => log.ToArray())],
    };
}
