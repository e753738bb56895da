using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>
/// Two nodes that share topics and hold digests only: what one shows, the other holds at once.
/// </summary>
internal sealed class RoundRig
{
    private readonly Side[] _sides;
    private readonly bool _isKeyed;
    private readonly Queue<(Side From, Effect Effect)> _effects = new();
    private ClockReading _now = new(TimeSpan.FromSeconds(1), 1);

    /// <param name="method">Of both nodes.</param>
    /// <param name="isKeyed">Whether both read rounds with a key; else one does not.</param>
    public RoundRig(string method, bool isKeyed = true)
        : this(new() { Method = method }, new() { Method = method }, isKeyed)
    {
    }

    public RoundRig(
        GossipAntiEntropyOptions first, GossipAntiEntropyOptions second, bool isKeyed = true)
    {
        _isKeyed = isKeyed;
        _sides = [new(1, new() { AntiEntropy = first }), new(2, new() { AntiEntropy = second })];
    }

    /// <summary>Messages between the nodes, in order, each with its encoded size.</summary>
    public List<(int From, GossipMessage.AntiEntropy Message, int Bytes)> Said { get; } = [];

    public List<SyncResult> Results { get; } = [];

    /// <summary>Digests that one node was shown and that differed from its own.</summary>
    public int Differing { get; private set; }

    /// <summary>Digests that one node was shown and that had entries which it lacked.</summary>
    public int Learned { get; private set; }

    /// <summary>How many digests were found equal, round after round.</summary>
    public List<int> Equal { get; } = [];

    /// <summary>What the first node counted.</summary>
    public Dictionary<(Counter Counter, string? Label), long> Counted { get; } = [];

    public int Bytes => Said.Sum(said => said.Bytes);

    /// <summary>The digests of numbered logs with one entry each.</summary>
    public static IEnumerable<LogDigest> Logs(int first, int end)
    {
        var author = Some.Author(9);
        return Enumerable.Range(first, end - first).Select(i => new LogDigest(
            new(author, (ulong)i, InvitationId.None), new(1, 1, IntervalSet.Empty),
            (UInt128)i, null, (UInt128)i));
    }

    public void Share(TopicName topic, IEnumerable<LogDigest> one, IEnumerable<LogDigest> other)
    {
        var id = TopicId.OfPublic(topic);
        foreach (var (side, digests) in _sides.Zip([one, other]))
        {
            Tell(side, new Signal.TopicCarried(id, topic));
            Tell(side, new Signal.Subscribed(side.Link, _sides[^side.Number].Did, id, true)
            {
                IsBasic = !_isKeyed,
            });
            digests.ToList().ForEach(digest => Tell(side, new Signal.Advanced(id, digest)));
        }

        Run();
    }

    /// <summary>Plays one round that the first node begins.</summary>
    public SyncResult Round(string? method = null)
    {
        Said.Clear();
        Tell(_sides[0], new Signal.SyncAsked(new(1), null, method));
        Run();
        return Results[^1];
    }

    /// <summary>Begins a round, and stops when its first message is about to be sent.</summary>
    public void Begin()
    {
        Tell(_sides[0], new Signal.SyncAsked(new(2), null));
        while (_effects.Peek().Effect is not Effect.Tell(Signal.Send))
        {
            var (from, effect) = _effects.Dequeue();
            Do(from, effect);
        }
    }

    /// <summary>The first node comes to hold this.</summary>
    public void Advance(TopicName topic, LogDigest digest) =>
        Tell(_sides[0], new Signal.Advanced(TopicId.OfPublic(topic), digest));

    public void Wait(TimeSpan time) => _now = _now with { Elapsed = _now.Elapsed + time };

    private void Run()
    {
        while (_effects.TryDequeue(out var next))
        {
            Do(next.From, next.Effect);
        }
    }

    private void Do(Side side, Effect effect)
    {
        switch (effect)
        {
            case Effect.Tell(Signal.Send(_, GossipMessage.AntiEntropy message)):
                Carry(side, message);
                break;
            case Effect.Tell(Signal.DigestsReceived(var link, var topic, { } round, var digests)):
                foreach (var digest in digests)
                {
                    Differing++;
                    if (side.Held.TryGetValue((topic, digest.Log), out var mine)
                        && digest.Holdings.Beyond(mine.Holdings).IsEmpty)
                    {
                        continue;
                    }

                    // A round with a key shows tags alone.
                    Learned++;
                    Tell(side, new Signal.Advanced(
                        topic, _sides[^side.Number].Held[(topic, digest.Log)]));
                }

                Tell(side, new Signal.CaughtUp(link, topic, round));
                break;
            case Effect.Tell(Signal.PeerCompared { IsEqual: true } compared) when side.Number == 1:
                Equal.Add(compared.Topics.Sum(topic => topic.Digests.Count()));
                Tell(side, compared);
                break;
            case Effect.Tell(Signal.TakeSnapshot or Signal.SnapshotTaken or Signal.PeerCompared):
                Tell(side, ((Effect.Tell)effect).Signal);
                break;
            case Effect.Count(var counter, var amount) { Label: var label } when side.Number == 1:
                Counted[(counter, label)] = Counted.GetValueOrDefault((counter, label)) + amount;
                break;
            case Effect.SyncDone(_, var results):
                Results.AddRange(results);
                break;
        }
    }

    /// <summary>Over the wire, as bytes.</summary>
    private void Carry(Side side, GossipMessage.AntiEntropy message)
    {
        var frame = MessageCodec.Encode(message, side.Names);
        ArgumentOutOfRangeException.ThrowIfZero(frame.Length);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(frame.Length, WireLimits.FrameBytesMin);
        var read = (DecodeResult.Read)MessageCodec.Decode(frame, side.Names, new GossipOptions());
        Said.Add((side.Number, message, frame.Length));
        var other = _sides[^side.Number];
        Tell(other, new Signal.Received(other.Link, side.Did, read.Message, frame.Length));
    }

    private void Tell(Side side, Signal signal)
    {
        var outbox = new Outbox();
        if (signal is Signal.TopicCarried(var topic, _))
        {
            side.Names.Learn(topic);
        }
        else if (signal is Signal.Advanced(var of, var digest))
        {
            side.Held[(of, digest.Log)] = digest;
        }

        var machines = Routing.Of(signal).Some;
        if (machines.Contains(new MachineId.VersionVectors()))
        {
            side.Versions.Handle(signal, _now, outbox);
        }

        if (machines.Contains(new MachineId.AntiEntropy()))
        {
            side.Rounds.Handle(signal, _now, outbox);
        }

        foreach (var effect in outbox.Drain())
        {
            _effects.Enqueue((side, effect));
        }
    }

    private sealed class Side(int number, GossipOptions options)
    {
        public int Number => number;

        public Did Did { get; } = Some.Author((byte)number);

        public Link Link { get; } = new(number);

        public Dictionary<(TopicId Topic, LogId Log), LogDigest> Held { get; } = [];

        public TopicTokens Names { get; } = new(new(1), new(2));

        public AntiEntropyMachine Rounds { get; } = new(options, new Random(number));

        public VersionVectors Versions { get; } =
            new(new(Some.Author((byte)number), (ulong)number, "test", ""), options);
    }
}
