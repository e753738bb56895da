using System.Collections.Immutable;
using System.Diagnostics.Metrics;

namespace Gossip.Actors.Features.Metrics;

/// <summary>
/// Metrics of a node, for any collector: one meter for each node, whose instruments read the status
/// only when they are collected. Named as OpenTelemetry does: <c>gossip.limit.rejected</c>, which
/// Prometheus calls <c>gossip_limit_rejected_total</c>.
/// </summary>
internal sealed class GossipMeter : IDisposable
{
    private readonly GossipNode _node;
    private readonly Meter _meter;

    /// <summary>One look at the status for all instruments that are collected together.</summary>
    private readonly SharedLook<NodeStatus> _status;

    /// <summary>
    /// Upper bounds in seconds: a round between equal nodes of one data centre takes milliseconds,
    /// and a round that mends much ends with the round timeout.
    /// </summary>
    private static readonly double[] RoundSeconds =
        [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

    /// <summary>Upper bounds in seconds: 0.1 ms on a good SSD, 10 ms and more on other disks.
    /// </summary>
    private static readonly double[] FsyncSeconds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 10];

    /// <summary>
    /// Upper bounds in seconds: pushes take milliseconds, comparisons seconds, and who was away
    /// gets what is hours old.
    /// </summary>
    private static readonly double[] LagSeconds =
        [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60, 600, 3600, 86_400];

    private static readonly IEnumerable<Measurement<long>> NoSeries = [];

    public GossipMeter(
        GossipNode node, IEnumerable<string> counters, NodeOutputs outputs, IEntryStore store,
        TimeProvider time)
    {
        _node = node;
        _status = new(node.Status, time);
        _meter = new(new MeterOptions(GossipNode.MeterName)
        {
            Version = typeof(GossipMeter).Assembly.GetName().Version!.ToString(3),
            Scope = node,
            Tags = [new("gossip.did", node.Did.ToString())],
        });
        foreach (var family in counters.Select(FamilyOf).Distinct())
        {
            var read = _status.Reader();
            _meter.CreateObservableCounter(
                $"gossip.{family.Replace('-', '.')}", () => Counted(read(), family), null,
                HelpOf(family));
        }

        Counter("deltas.sent", "Entries sent to peers, pushed or requested, once for each peer.",
            "entries-pushed", "entries-served");
        Counter("deltas.received", "Entries that peers sent and this node lacked.",
            "entries-received");
        var rounds = Histogram(
            "sync.duration",
            "Duration of the anti-entropy rounds that this node started.", RoundSeconds);
        outputs.Synchronized += result => rounds.Record(result.Seconds);
        Measure(store, time);
        MeasureLag(outputs);

        Series = new(node.Options.Sizes.MetricSeriesMax, node.Logger);
        Backlogs = new(_meter, node, Series, time);
        Consumers = new(_meter, node, _status.Reader(), Series, time);
        Topics = new(_meter, node, Series, time);
        LatestMeter.AddTo(_meter, node.Latest, Series, time);
        SiteMeter.AddTo(_meter, node.SiteRoster, Series, time);
        Gauge("ready", "Whether the node is ready: 1 or 0.",
            status => status.NotReady.IsEmpty ? 1 : 0);
        Gauge("topic.warnings", "Causes for which topics need attention.",
            status => ProblemText.Summarize(
                status.Problems.Where(problem => problem.Area == ProblemArea.Topic)).Count());
        var readStatus = _status.Reader();
        _meter.CreateObservableGauge(
            "gossip.problems", () => CountProblems(readStatus().Problems), null,
            "Problems that need attention, by code and topic.");
        Gauge("peers.connected", "Peers that are connected.", status => status.PeersConnected);
        Gauge("partitions",
            "Peers that appear to be unreachable.", status => status.Partitions.Length);
        Gauge("site.unsent.messages", "Messages of this site that its hub lacks.",
            status => status.Unsent?.Messages ?? 0);
        Gauge("site.unsent.age.seconds", "The age of the oldest message that the hub lacks.",
            status => status.Unsent?.Seconds ?? 0);
        Gauge("twins", "Other processes with this node's key.", status => status.Twins.Length);
        Gauge("limit.used", "Current use of a limit by its heaviest user.", l => l.Use);
        Gauge("limit.max", "The value of a limit; 0 means unlimited.", l => l.Max);
        Gauge("quotas.exceeded", "Quotas that retention cannot keep.",
            _ => outputs.Status.Latest<StatusView.Stored>()?.Overruns.Length ?? 0);
        _meter.CreateObservableGauge(
            "gossip.disk.free.bytes",
            () => outputs.Disk?.FreeBytes is { } free ? [new Measurement<long>(free)] : NoSeries,
            null, "Free space on the disk of the data directory.");
    }

    public SeriesLimit Series { get; }

    /// <summary>For parts in higher layers, whose instruments end with the others.</summary>
    public Meter Meter => _meter;

    public ConsumerMeter Consumers { get; }

    public BacklogMeter Backlogs { get; }

    public TopicMeter Topics { get; }

    public void Dispose() => _meter.Dispose();

    /// <summary>
    /// A healthy node has one series without labels. If there are too many, every code keeps its
    /// first ones, so that its alert still fires.
    /// </summary>
    private IEnumerable<Measurement<long>> CountProblems(ImmutableArray<NodeProblem> problems)
    {
        var series = Series.Keep(
            "problem",
            problems.GroupBy(problem => problem.Code)
                .SelectMany(ofCode => ofCode.GroupBy(problem => problem.Topic).Index()),
            ofTopic => -ofTopic.Index);
        return series.Select(ofTopic => Count([.. ofTopic.Item])).DefaultIfEmpty(new(0));

        static Measurement<long> Count(NodeProblem[] alike) => alike[0] is { Topic: { } topic }
            ? new(alike.Length, new("code", alike[0].Code), new("topic", topic))
            : Of(alike.Length, "code", alike[0].Code);
    }

    /// <summary>Measures how long entries wait for the disk; other stores measure themselves.
    /// </summary>
    private void Measure(IEntryStore store, TimeProvider time)
    {
        var commits = Histogram(
            "fsync.duration", "How long commits of entries took to reach the disk.", FsyncSeconds);
        if (StoreFeatures.Of(store).Database is { Writer: var writer })
        {
            writer.Committing = commit =>
            {
                var start = time.GetTimestamp();
                commit();
                commits.Record(time.GetElapsedTime(start).TotalSeconds);
            };
        }
    }

    /// <summary>Measures by two clocks, the author's and this node's.</summary>
    private void MeasureLag(NodeOutputs outputs)
    {
        var lags = Histogram(
            "delivery.lag", "Age of other nodes' entries when they were delivered here.",
            LagSeconds);
        outputs.Delivered += (entries, now) =>
        {
            if (!lags.Enabled)
            {
                return;
            }

            foreach (var entry in entries)
            {
                if (!entry.IsLate && !entry.Dot.Log.Author.Equals(_node.Did))
                {
                    lags.Record(Math.Max(0, now - entry.WrittenAt) / 1000.0);
                }
            }
        };
    }

    private Histogram<double> Histogram(string name, string help, double[] bounds) =>
        _meter.CreateHistogram(
            $"gossip.{name}", "s", help, null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });

    /// <summary>A name that users expect, for the sum of these counters.</summary>
    private void Counter(string name, string help, params string[] counters)
    {
        var read = _status.Reader();
        _meter.CreateObservableCounter(
            $"gossip.{name}", () => Sum(read().Counters, counters), null, help);
    }

    private static long Sum(
        ImmutableSortedDictionary<string, long> counted, string[] counters) =>
        counters.Sum(counter => counted[counter]);

    private void Gauge(string name, string help, Func<NodeStatus, long> value)
    {
        var read = _status.Reader();
        _meter.CreateObservableGauge($"gossip.{name}", () => value(read()), null, help);
    }

    private void Gauge(string name, string help, Func<LimitStatus, long?> read) =>
        _meter.CreateObservableGauge(
            $"gossip.{name}",
            () => _node.Limits().Where(l => read(l) is not null)
                .Select(l => Of(read(l)!.Value, "limit", NodeReadModel.Kebab(l.Limit))),
            null,
            help);

    /// <summary>
    /// The family of a counter: <c>refused</c> for <c>refused.signature-invalid</c>.
    /// </summary>
    private static string FamilyOf(string counter) => counter.Split('.')[0];

    private static IEnumerable<Measurement<long>> Counted(NodeStatus status, string family) =>
        from counter in status.Counters
        where FamilyOf(counter.Key) == family
        select counter.Key.Length == family.Length
            ? new Measurement<long>(counter.Value)
            : Of(counter.Value, TagOf(family), counter.Key[(family.Length + 1)..]);

    private static Measurement<long> Of(long value, string tag, string what) =>
        new(value, new KeyValuePair<string, object?>(tag, what));

    private static string TagOf(string family) => family switch
    {
        "limit-rejected" => "limit",
        "topics-compared" or "differences-found" or "differences-estimated" or "differences-actual"
            => "method",
        "topics-shown-whole" => "reason",
        "round-bytes-sent" or "round-bytes-received" => "part",
        _ => "code",
    };

    private static string HelpOf(string family) => family switch
    {
        "limit-rejected" => "How often a limit was reached.",
        "refused" => "Input that was refused as invalid, by reason.",
        "messages-expired" => "How often a reader passed over an expired message.",
        "line-refused" => "Frames and messages that Akka.Remote connections refused.",
        "topics-compared" => "Topics that differed from a peer's, by how their logs were compared.",
        "topics-shown-whole" => "How often a method fell back to listing all logs, by reason.",
        "differences-found" => "Log digests that one of two nodes lacked.",
        "differences-estimated" => "Differences that a method estimated when it fell back.",
        "differences-actual" => "Actual differences in the cases where they had been estimated.",
        "round-bytes-sent" or "round-bytes-received" =>
            "Bytes of anti-entropy messages, by purpose.",
        _ => $"Total count: {family.Replace('-', ' ')}.",
    };
}
