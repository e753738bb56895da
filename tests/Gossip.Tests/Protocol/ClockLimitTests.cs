using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Replication;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Tests the causal order in a topic with more logs than one entry can name.</summary>
public sealed class ClockLimitTests
{
    private const int Limit = ProtocolLimits.ClockComponentsMax;

    /// <summary>
    /// The first entries of many authors. Their order is not that of their logs, so that a choice
    /// by id cannot pass for a choice of the most recent.
    /// </summary>
    private static readonly Entry[] Firsts =
    [
        .. Enumerable.Range(1, 2 * Limit + 100)
            .Select(author => ReplicaRig.Write(new(author), 1, null, "first")),
    ];

    private readonly ReplicaRig _node = new();

    [Theory]
    [InlineData(0)]
    [InlineData(Limit + 50)]
    [InlineData(2 * Limit + 99)]
    public void A_reply_is_not_delivered_before_the_message_that_it_answers(int rankOfLog)
    {
        var question = Firsts.OrderBy(entry => entry.Header.Log).ElementAt(rankOfLog);
        Entry[] earlier = [.. Firsts.Where(entry => entry.Id != question.Id)];
        Receive(_node, earlier);
        _node.Announce(question);
        var reply = Publish();

        var other = new ReplicaRig(ReplicaRig.Name, new SimulatedKeys(-1));
        Receive(other, earlier);
        other.Announce(reply);
        other.Announce(question);

        Assert.Equal([question.Dot, reply.Dot], other.Delivered.TakeLast(2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_entries_name_the_logs_that_did_not_fit(bool isRestarted)
    {
        Receive(_node, Firsts);
        var first = Publish();
        if (isRestarted)
        {
            _node.Restart();
        }

        Entry[] written = [first, Publish(), Publish(), Publish()];

        Assert.Equal([Limit, Limit, 100, 0], written.Select(entry => entry.Header.Clock.Length));
        Assert.Equal(
            Firsts.Select(entry => entry.Dot).OrderBy(Log), written.SelectMany(Named).OrderBy(Log));
    }

    [Fact]
    public void A_new_message_comes_before_the_logs_that_did_not_fit()
    {
        Receive(_node, Firsts[..^1]);
        Publish();
        _node.Announce(Firsts[^1]);

        Assert.Contains(Firsts[^1].Dot, Named(Publish()));
    }

    [Fact]
    public void A_known_log_that_advances_counts_as_recent()
    {
        var second = ReplicaRig.Write(new(1), 2, Firsts[0], "second");
        Receive(_node, Firsts);
        _node.Announce(second);

        Assert.Contains(second.Dot, Named(Publish()));
    }

    [Fact]
    public void The_first_entry_of_a_new_log_names_the_earlier_log_of_its_author()
    {
        var earlier = ReplicaRig.Write(new(0), 1, null, "before the restore");
        _node.Announce(earlier);
        Receive(_node, Firsts);
        var first = Publish();

        Assert.Equal(earlier.Header.Log.Author, first.Header.Log.Author);
        Assert.Contains(earlier.Dot, Named(first));
    }

    [Fact]
    public void The_whole_clock_at_the_start_of_a_segment_names_what_is_new()
    {
        Receive(_node, Firsts[..^1]);
        while (_node.Written.Count < SegmentLength.Standard.Slots - 1)
        {
            Publish();
        }

        _node.Announce(Firsts[^1]);
        var whole = Publish();

        Assert.Equal(ClockRedundancy.Default.AllLogsMax, whole.Header.Clock.Length);
        Assert.Contains(Firsts[^1].Dot, Named(whole));
        Assert.Empty(Publish().Header.Clock);
    }

    [Theory]
    [InlineData(Limit, 0)]
    [InlineData(Limit + 1, 1)]
    [InlineData(2 * Limit + 1, 2)]
    public void Entries_that_lack_a_dependency_are_counted(int logs, int incomplete)
    {
        Receive(_node, Firsts[..logs]);
        Entry[] written = [Publish(), Publish(), Publish(), Publish()];

        Assert.Equal(logs, written.Sum(entry => entry.Header.Clock.Length));
        Assert.Equal(incomplete, _node.Counted.GetValueOrDefault(Counter.ClocksIncomplete));
    }

    private static void Receive(ReplicaRig node, Entry[] entries)
    {
        foreach (var some in entries.Chunk(100))
        {
            node.Announce(some);
        }
    }

    private static IEnumerable<Dot> Named(Entry entry) =>
        entry.Header.Clock.Select(dependency => new Dot(dependency.Log, dependency.Seq));

    private static LogId Log(Dot dot) => dot.Log;

    private Entry Publish()
    {
        _node.Publish("reply");
        return _node.Written[^1];
    }
}
