using System.Collections.Immutable;
using System.Security.Cryptography;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// A round of anti-entropy with one peer: summary, digests, closing (README.md tells the steps).
/// What either side holds is fixed when the round begins; later entries belong to the next round.
/// </summary>
internal sealed class AntiEntropyRound(
    Link link, RoundId id, Hash theirSummary, ReconciliationMethods methods, Random random)
{
    /// <summary>Bytes of digests sent along with the roots: as much as TCP sends at once.</summary>
    private const int InlineBytesMax = 16 * 1024;

    /// <summary>
    /// Topics that catch up side by side. Thousands would ask for more than a peer can serve before
    /// their requests expire, and blame it.
    /// </summary>
    private const int CatchingUpMax = 256;

    /// <summary>
    /// Bytes of digests that a side shows: some 10,000 logs, whose entries can be fetched before
    /// the round expires. The next round goes on with the logs after them.
    /// </summary>
    private const long ShownBytesMax = 2 * 1024 * 1024;

    /// <summary>
    /// Logs up to which all digests are shown at once if both sides hold the same logs. They take
    /// 1 KiB, as much as a method begins with.
    /// </summary>
    private const int NumberedLogsMax = 150;

    /// <summary>Is empty until the summaries differ, which they do not in most rounds.</summary>
    private readonly SortedList<TopicId, TopicRound> _topics = [];

    private ImmutableArray<TopicSnapshot> _held = [];
    private long _room = ShownBytesMax;

    /// <summary>
    /// Bytes of digests still taken from the peer: more than it shows. What does not fit is passed
    /// over, and the round ends without a result.
    /// </summary>
    private long _theirRoom = 4 * ShownBytesMax;

    private Hash _summary;
    private readonly Queue<Signal.DigestsReceived> _waiting = [];
    private int _catchingUp;
    private bool _isStarted;
    private bool _isAnswered;
    private ImmutableArray<TopicDigest>? _ourClosing;
    private Dictionary<TopicId, Hash>? _theirClosing;

    public RoundId Id => id;

    /// <summary>Null if the peer shared no topic when the round began.</summary>
    public Did? Peer { get; init; }

    public TimeSpan OpenedAt { get; init; }

    /// <summary>Drawn by the side that began; null if one of them does not read keys.</summary>
    public RoundKey? Key { get; init; }

    /// <summary>Where the last round with this peer stopped; see <see cref="Next"/>.</summary>
    public ImmutableDictionary<TopicId, LogId?> Resume { get; init; } =
        ImmutableDictionary<TopicId, LogId?>.Empty;

    /// <summary>When this node last did something in it; null before it began.</summary>
    public TimeSpan? LastStep { get; set; }

    /// <summary>When it was last waiting for data on its link; null if it never was.</summary>
    public TimeSpan? LastDelay { get; set; }

    /// <summary>Whether the peer has named a further topic since the round began.</summary>
    public bool MissesTopics { get; set; }

    /// <summary>Whether either side is fetching entries, rather than comparing digests.</summary>
    public bool IsCatchingUp => _catchingUp > 0 || _ourClosing is not null;

    /// <summary>The result; null while the round runs.</summary>
    public RoundOutcome? Outcome { get; private set; }

    private IEnumerable<TopicRound> Shared => _topics.Values.Where(t => t.Held.IsShared);

    /// <summary>Topics that both sides count as shared.</summary>
    private IEnumerable<TopicRound> Compared => Shared.Where(t => t.IsNamed);

    /// <summary>
    /// True when all that was shown is held here. The side that began the round closes it first.
    /// </summary>
    private bool MayClose => _isAnswered && Compared.All(t => t.IsSettled || !t.HasTheirs)
        && (id.IsOurs
            ? Compared.All(t => t.HasTheirs || !(t.HasShown || t.IsReconciling))
            : _theirClosing is not null);

    /// <summary>
    /// Topics of which the next round shows the digests in pages, after this log. Null: from the
    /// first, because a method did not end in time. It would not the next time either: a million
    /// logs are too many for a busy machine, while each page is a step.
    /// </summary>
    public ImmutableDictionary<TopicId, LogId?> Next => Compared
        .Where(t => t.IsReconciling || (t.Through is not null && !t.HasFound))
        .ToImmutableDictionary(t => t.Held.Topic, t => t.Through);

    /// <summary>Topics of which this node has shown all digests up to the last log.</summary>
    public IEnumerable<TopicId> ShownToEnd => Compared
        .Where(t => t.HasShown && t.Through is null).Select(t => t.Held.Topic);

    /// <summary>Begins the round, or answers the peer that began it.</summary>
    public void Start(ImmutableArray<TopicSnapshot> topics, Outbox outbox)
    {
        if (_isStarted)
        {
            return; // The peer, or this node before a restart, asked twice under one number.
        }

        _isStarted = true;
        _held = topics.Sort((one, other) => one.Topic.CompareTo(other.Topic));
        _summary = Summary();
        if (id.IsOurs)
        {
            Say(RoundStep.Summary, _summary, [], outbox);
        }
        else if (_summary == theirSummary)
        {
            Say(RoundStep.Equal, _summary, [], outbox);
            EndEqual(outbox);
        }
        else
        {
            BeginComparing();
            Say(RoundStep.Digests, _summary, [.. Shared.Select(ShowIfSmall())], outbox);
        }
    }

    public void Take(GossipMessage.AntiEntropy said, Outbox outbox)
    {
        if (!_isStarted)
        {
            return; // Nobody can answer yet.
        }

        switch (said.Step)
        {
            case RoundStep.Equal when id.IsOurs && said.Summary == _summary:
                EndEqual(outbox);
                return;
            case RoundStep.Digests:
                BeginComparing();
                TakeDigests(said.Topics, outbox);
                break;
            case RoundStep.Closing:
                _theirClosing = new(said.Topics.Length);
                foreach (var topic in said.Topics)
                {
                    _theirClosing[topic.Topic] = topic.Root;
                }

                break;
        }

        CloseIfDone(outbox);
    }

    /// <summary>Called when this node holds all that the peer has shown of a topic.</summary>
    public void CatchUp(TopicId topic, Outbox outbox)
    {
        if (_topics.TryGetValue(topic, out var round) && round.CatchUp())
        {
            _catchingUp--;
            TellCompared([], false, Whole([round]), outbox);
            TellTopics(outbox);
            CloseIfDone(outbox);
        }
    }

    private void BeginComparing()
    {
        if (!_isAnswered)
        {
            (_isAnswered, _topics.Capacity) = (true, _held.Length);
            foreach (var topic in _held)
            {
                _topics.Add(topic.Topic, new(topic, Key, methods.FullThreshold));
            }
        }
    }

    /// <summary>Hashes the roots of the topics that this node counts as shared.</summary>
    private Hash Summary()
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        sha.AppendData("gossip/summary/1"u8);
        Span<byte> bytes = stackalloc byte[2 * Hash.Bytes];
        foreach (var topic in _held.Where(topic => topic.IsShared))
        {
            topic.Topic.Hash.Write(bytes);
            topic.Root.Write(bytes[Hash.Bytes..]);
            sha.AppendData(bytes);
        }

        return Hash.Finish(sha);
    }

    /// <summary>
    /// Names each topic with its root, and sends the digests of small ones along: that saves a
    /// round trip.
    /// </summary>
    private Func<TopicRound, TopicDigest> ShowIfSmall()
    {
        long room = InlineBytesMax;
        return topic =>
        {
            topic.IsNamed = true;
            if (topic.Held.Active is not null || !topic.Held.Fits(room)
                || methods.For(topic.Held, isSmall: true) is not null)
            {
                return TopicDigest.OfRoot(topic.Held.Topic, topic.Held.Root) with
                {
                    QuietRoot = topic.Held.Active?.QuietRoot ?? 0,
                };
            }

            return topic.Show(after: null, ref room, isNamed: true).Single();
        };
    }

    private void TakeDigests(ImmutableArray<TopicDigest> digests, Outbox outbox)
    {
        var ours = new List<TopicDigest>();
        var differing = new List<TopicRound>();
        var equal = new List<TopicRound>();
        var answered = new HashSet<TopicId>();
        var rowsLeft = WireLimits.RowsMax;
        foreach (var theirs in digests)
        {
            if (!_topics.TryGetValue(theirs.Topic, out var topic))
            {
                continue;
            }

            topic.IsNamed = true;
            _room = Math.Min(ShownBytesMax, _room + topic.HearUnread(theirs));
            if (theirs.Root == topic.Held.Root)
            {
                equal.Add(topic);
            }

            if (!topic.Held.IsShared
                || (theirs.Root == topic.Held.Root
                    && (!theirs.HasRows || (id.IsOurs && !topic.HasShown))))
            {
                continue; // Equal, and the peer waits for nothing.
            }

            if (!id.IsOurs || (methods.IsAuto(topic.Held) && !Resume.ContainsKey(theirs.Topic)))
            {
                topic.LimitToActiveLogs(theirs);
            }

            if (MethodFor(topic, theirs) is { } method)
            {
                var first = topic.Reconcile(method, DrawKey());
                _room -= first.SizeMax;
                ours.Add(first);
                continue;
            }

            // One message is answered by one: a peer that sends more would get far more than that.
            if (theirs.Reconciliation is { } part && answered.Add(theirs.Topic)
                && topic.Answer(part) is { } answer)
            {
                ours.Add(answer);
            }

            if (_theirRoom >= 0 && topic.Take(theirs, ref rowsLeft, ref _theirRoom))
            {
                differing.Add(topic);
            }

            // Who began shows all digests first, since it knows where the last round stopped; the
            // other side does so only if it does not know the method.
            if (!topic.HasShown && !topic.IsReconciling
                && (id.IsOurs
                    ? !topic.AwaitsTheirs
                    : topic.HasTheirs || topic.HasFound || topic.IsMethodUnknown))
            {
                ours.AddRange(
                    topic.Show(Resume.GetValueOrDefault(topic.Held.Topic), ref _room));
            }
            else if (topic.HasUnread)
            {
                ours.Add(topic.AskForNames());
            }
        }

        TellCompared(differing.Select(t => (t.Held.Topic, t.Theirs)), false, Whole(equal), outbox);
        Queue(differing);
        TellTopics(outbox);
        foreach (var some in MessageCodec.Split(ours, digest => digest.SizeMax))
        {
            Say(RoundStep.Digests, default, some, outbox);
        }
    }

    /// <summary>
    /// The method by which this node begins to reconcile a topic; null: it shows all its digests,
    /// or has begun.
    /// </summary>
    private IReconciler? MethodFor(TopicRound topic, TopicDigest theirs) =>
        id.IsOurs && !topic.HasShown && !topic.HasReconciled && !topic.HasFound
            && _room > 0 && !Resume.ContainsKey(topic.Held.Topic)
            ? methods.For(topic.Held, theirs.HasRows || topic.Held.Fits(InlineBytesMax)
                || (topic.NumbersAll && topic.Held.Table.Count <= NumberedLogsMax))
            : null;

    private UInt128 DrawKey() => new((ulong)random.NextInt64(), (ulong)random.NextInt64());

    /// <summary>
    /// Queues topics that differ. Each round begins with other ones: those that no peer can serve
    /// do not block the rest.
    /// </summary>
    private void Queue(List<TopicRound> differing)
    {
        var first = differing.Count == 0
            ? 0
            : (int)(id.Number * CatchingUpMax % differing.Count);
        foreach (var topic in differing.Skip(first).Concat(differing.Take(first)))
        {
            _waiting.Enqueue(new(link, topic.Held.Topic, id, topic.Differing())
            {
                Erasures = topic.TheirErasures,
            });
        }
    }

    /// <summary>Tells topics what the peer has shown, some at a time.</summary>
    private void TellTopics(Outbox outbox)
    {
        while (_catchingUp < CatchingUpMax && _waiting.TryDequeue(out var shown))
        {
            _catchingUp++;
            outbox.Tell(shown);
        }
    }

    /// <summary>
    /// The side that began the round closes first, once it holds all that both have shown; the
    /// other side answers when it does too. Both send the root of the frontier: what both have
    /// shown together.
    /// </summary>
    private void CloseIfDone(Outbox outbox)
    {
        if (!MayClose)
        {
            return;
        }

        if (_ourClosing is null)
        {
            _ourClosing =
                [.. Compared.Select(t => TopicDigest.OfRoot(t.Held.Topic, t.FrontierRoot()))];
            Say(RoundStep.Closing, default, _ourClosing.Value, outbox);
        }

        if (_theirClosing is { } theirs)
        {
            End(_ourClosing.Value.All(t => theirs.GetValueOrDefault(t.Topic) == t.Root), outbox);
        }
    }

    private void End(bool areRootsEqual, Outbox outbox)
    {
        if (areRootsEqual)
        {
            // The peer holds what was compared, not what came since.
            TellCompared(
                Compared.Select(t => (t.Held.Topic, t.HeldByBoth)), true, Whole(Compared), outbox);
        }

        var leftOut = string.Join(", ", _topics.Values
            .Where(t => t.IsNamed != t.Held.IsShared).Select(t => t.Held.Name).Take(10));
        var isPartial = Compared.Any(t => t.Through is not null);
        var text = !areRootsEqual ? "roots differ"
            : leftOut.Length == 0 ? isPartial ? "mended in part" : "mended"
            : $"not compared yet: {leftOut}";
        var (theyLacked, weLacked) = Compared.Where(t => t.HasTheirs)
            .Select(t => t.Difference())
            .Aggregate((0L, 0L), (sum, next) => (
                Math.Min(sum.Item1 + next.TheyLack, Dot.SeqMax),
                Math.Min(sum.Item2 + next.WeLack, Dot.SeqMax)));
        ImmutableArray<TopicComparison> topics =
            [.. Compared.Where(t => t.HasTheirs).Select(t => t.Describe())];
        var whole = topics.Where(t => t.GaveUp is not null).ToArray();
        text += whole.Length == 0
            ? ""
            : $"; all logs of {whole[0].Topic} were shown: {whole[0].GaveUp}";
        Outcome = new(areRootsEqual && leftOut.Length == 0, text, theyLacked, weLacked)
        {
            IsPartial = isPartial,
            Resume = Next,
            Topics = topics,
        };
    }

    private void EndEqual(Outbox outbox)
    {
        var shared = _held.Where(t => t.IsShared);
        TellCompared(
            shared.Select(t => (t.Topic, new EqualDigests(t.Table, LogRange.All).AsEnumerable())),
            true, shared.Select(t => t.Topic), outbox);
        Outcome = new(true, "equal", 0, 0);
    }

    /// <summary>Of a topic with very many logs, a round covers only a page.</summary>
    private static IEnumerable<TopicId> Whole(IEnumerable<TopicRound> topics) =>
        topics.Where(t => t.Through is null).Select(t => t.Held.Topic);

    private void TellCompared(
        IEnumerable<(TopicId Topic, IEnumerable<LogDigest> Digests)> topics,
        bool isEqual,
        IEnumerable<TopicId> fetched,
        Outbox outbox) =>
        outbox.Tell(new Signal.PeerCompared(link, [.. topics], isEqual)
        {
            Fetched = [.. fetched],
            AsOf = OpenedAt,
            Peer = Peer,
        });

    private void Say(
        RoundStep step, Hash summary, ImmutableArray<TopicDigest> topics, Outbox outbox) =>
        outbox.Send(
            link, new GossipMessage.AntiEntropy(id.Number, id.IsOurs, step, summary, topics)
            {
                Key = step == RoundStep.Summary ? Key?.Value : null,
            });
}
