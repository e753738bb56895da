using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A backlog that node 0 lacks, and the link over which it gets it. All timeouts and sizes have
/// their default values.
/// </summary>
/// <param name="Kilobits">The rate of each link in each direction, in kbit/s.</param>
/// <param name="RoundTripMs">The round trip of an empty link.</param>
/// <param name="Entries">The entries in each topic.</param>
/// <param name="PayloadBytes">The size of each payload, which cannot be compressed.</param>
internal sealed record SlowBacklog(int Kilobits, int RoundTripMs, int Entries, int PayloadBytes)
{
    private const string OtherTopic = "other";

    /// <summary>Akka.Remote's envelope, two length prefixes and a TLS record.</summary>
    private const int FrameOverheadBytes = 280;

    private static readonly TopicId OtherId = TopicId.OfPublic(new(OtherTopic));

    /// <summary>Nodes that hold the backlog, each behind a link of its own.</summary>
    public int Holders { get; init; } = 1;

    public int Topics { get; init; } = 1;

    /// <summary>Whether node 0 has a backlog of the same size for the others.</summary>
    public bool IsMutual { get; init; }

    /// <summary>Whether the entries are published while the nodes are connected.</summary>
    public bool IsPushed { get; init; }

    /// <summary>Time in which nothing arrives in either direction, a third of the way.</summary>
    public TimeSpan Pause { get; init; }

    private long BytesPerSecond => Kilobits * 125L;

    private int Total => Topics * Entries;

    private IEnumerable<string> TopicNames => Enumerable.Range(0, Topics).Select(i => $"t{i}");

    /// <summary>Runs until node 0 has everything, with a message on another topic midway.</summary>
    public SlowCatchUp CatchUp(Trial trial)
    {
        var cluster = trial.In(Prepare(trial));
        var (receiver, holder) = (cluster[0], cluster[1]);
        var (began, sent, disconnects) = (cluster.Time.Now, new long[Holders + 1], 0);
        var before = holder.Record[Counter.EntriesReceived];
        TimeSpan? otherArrived = null;
        cluster.Watch.Happened += (node, effect) =>
        {
            disconnects += effect is Effect.Tell(Signal.PeerDown) ? 1 : 0;
            if (effect is Effect.Transmit(var link, var frame, _, _)
                && node.EndOf(link)?.Other.Node == receiver)
            {
                sent[node.Number] += frame.Length + FrameOverheadBytes;
            }

            if (node == receiver && effect is Effect.Delivered(var topic, _) && topic == OtherId)
            {
                otherArrived ??= cluster.Time.Now;
            }
        };

        var arrived = 0;
        cluster.Watch.Arrived += (_, node, message) => arrived += node != receiver ? 0
            : message is GossipMessage.PullResponse page ? page.Entries.Count(IsOfBacklog)
            : message is GossipMessage.Announcement push ? push.Entries.Count(IsOfBacklog)
            : 0;
        foreach (var author in cluster.Nodes.Take(IsPushed ? 2 : 0).Skip(IsMutual ? 0 : 1))
        {
            Publish(cluster, author);
        }

        var least = TimeSpan.FromSeconds((double)Total * PayloadBytes / BytesPerSecond);
        cluster.RunFor(least / 3 / Holders);
        if (Pause > TimeSpan.Zero)
        {
            var block = cluster.Network.Close([(0, 1), (1, 0)]);
            cluster.RunFor(Pause);
            cluster.Network.Lift(block);
        }

        var otherPublished = cluster.Time.Now;
        holder.Publish(OtherTopic, [1]);
        var isDone = cluster.RunUntil(
            10 * least + TimeSpan.FromMinutes(1),
            () => otherArrived is not null && receiver.Record[Counter.EntriesReceived] > Total
                && (!IsMutual || holder.Record[Counter.EntriesReceived] - before >= Total));
        Broken.Unless(
            isDone, $"{this}: only {receiver.Record[Counter.EntriesReceived]} entries arrived");
        var ratio = (cluster.Time.Now - began).TotalSeconds * BytesPerSecond / sent.Max();

        // Copies and penalties may still be on their way.
        cluster.RunFor(least / 2 + TimeSpan.FromSeconds(10));
        return new(
            ratio,
            otherArrived!.Value - otherPublished,
            arrived - Total,
            disconnects,
            cluster.Nodes.Max(node => node.Record.ScoreMax),
            cluster.Nodes.Sum(node => node.Record[Counter.RoundsFailed]));
    }

    private static bool IsOfBacklog(Entry entry) => entry.Header.Topic != OtherId;

    /// <summary>Returns the cluster at the moment when the backlog begins to move.</summary>
    private Cluster Prepare(Trial trial)
    {
        var cluster = new Cluster(new()
        {
            Nodes = Holders + 1,
            Seed = trial.Seed,
            Mutation = trial.Mutation,
            Topics = [.. TopicNames, OtherTopic],
            DialsOf = node => Enumerable.Range(node + 1, Holders - node),
            DelayOf = (from, to) =>
                TimeSpan.FromMilliseconds(from == 0 || to == 0 ? RoundTripMs / 2.0 : 1),
            Tune = options => options with { Times = new() },
        });
        if (IsMutual && !IsPushed)
        {
            cluster[0].Start();
            Publish(cluster, cluster[0]);
            cluster[0].Stop();
        }

        cluster.Nodes.Skip(1).ToList().ForEach(node => node.Start());
        if (!IsPushed)
        {
            Publish(cluster, cluster[1]);
            cluster.RunFor(TimeSpan.FromSeconds(5));
        }

        cluster.Faults = Faults.None with
        {
            BytesPerSecond = BytesPerSecond,
            FrameOverheadBytes = FrameOverheadBytes,
            WindowBytes = cluster[0].Options.Sizes.CreditBytes,
        };
        cluster[0].Start();
        if (IsPushed)
        {
            cluster.RunFor(TimeSpan.FromSeconds(10));
        }

        return cluster;
    }

    private void Publish(Cluster cluster, SimulatedNode author)
    {
        foreach (var topic in TopicNames.SelectMany(name => Enumerable.Repeat(name, Entries)))
        {
            var payload = new byte[PayloadBytes];
            cluster.Draw.Random.NextBytes(payload);
            author.PublishAndWait(topic, payload);
        }
    }
}

/// <summary>The result of <see cref="SlowBacklog.CatchUp"/>.</summary>
/// <param name="Ratio">The time taken, over the time that the bytes on the wire need.</param>
/// <param name="OtherTopic">The time that the message on another topic took.</param>
/// <param name="Copies">Entries of the backlog that came more than once.</param>
/// <param name="Disconnects">Sessions that ended.</param>
/// <param name="Score">The most penalty points that any node gave.</param>
/// <param name="RoundsFailed">Rounds that ended without a result.</param>
internal sealed record SlowCatchUp(
    double Ratio, TimeSpan OtherTopic, long Copies, int Disconnects, double Score,
    long RoundsFailed);
