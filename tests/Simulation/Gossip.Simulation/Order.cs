using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>
/// Is each entry delivered once, at the next position, after everything its author had seen? Reads
/// the store as a subscriber does.
/// </summary>
internal sealed class Order(SimulatedNode node, Watch watch)
{
    private readonly Dictionary<TopicId, Line> _topics = [];

    public IReadOnlyList<Entry> Of(TopicId topic) => LineOf(topic).Entries;

    public void Follow(TopicId topic, long position)
    {
        var line = LineOf(topic);
        Broken.Unless(
            position >= line.Position,
            $"node {node.Number}: delivery went back from {line.Position} to {position}");
        var page = node.Disk.Store
            .ReadDeliveredAsync(topic, line.Position, int.MaxValue, int.MaxValue, default)
            .GetAwaiter().GetResult();
        foreach (var delivered in page.TakeWhile(d => d.Position <= position))
        {
            var (at, entry) = delivered;
            // A closure takes entries out of the order, and their positions with them.
            Broken.Unless(
                at == line.Position + 1 || line.IsTrimmed || IsAnyClosed(topic),
                $"node {node.Number}: position {at} follows {line.Position}");
            line.Position = at;
            Check(topic, line, entry, delivered.IsLate);
            line.Entries.Add(entry);
        }

        line.Position = position;
    }

    private void Check(TopicId topic, Line line, Entry entry, bool isLate)
    {
        var (log, seq) = (entry.Header.Log, entry.Header.Seq);
        var head = line.Heads.GetValueOrDefault(log);
        if (isLate)
        {
            Broken.Unless(
                (seq < head && WereLost(topic, log, seq, seq))
                    || watch.WasRevoked(node.Number, topic, entry.Dot),
                $"node {node.Number}: {entry.Dot} is late after #{head}");
            line.Heads[log] = Math.Max(head, seq);
            return;
        }

        Broken.Unless(
            seq > head && WereLost(topic, log, head + 1, seq - 1),
            $"node {node.Number}: {entry.Dot} follows #{head}");
        line.Heads[log] = seq;
        foreach (var dependency in entry.Header.Clock)
        {
            Broken.Unless(
                IsSettled(topic, line, dependency),
                $"node {node.Number}: {entry.Dot} before {dependency.Log}#{dependency.Seq}");
        }

        // A cause that the clock leaves out may only be missed if an entry in between is void here.
        foreach (var cause in watch.Causes.Of(entry).Where(c => !IsSettled(topic, line, c)))
        {
            Broken.Unless(
                watch.Causes.Between(cause, entry).Any(between => IsVoid(topic, between)),
                $"node {node.Number}: {entry.Dot} before its cause {cause.Log}#{cause.Seq}");
        }
    }

    private bool IsSettled(TopicId topic, Line line, CausalDependency cause) =>
        WereLost(topic, cause.Log, line.Heads.GetValueOrDefault(cause.Log) + 1, cause.Seq)
        || IsExcluded(topic, cause);

    private bool IsVoid(TopicId topic, CausalDependency cause) =>
        WereLost(topic, cause.Log, cause.Seq, cause.Seq) || IsExcluded(topic, cause);

    private bool IsExcluded(TopicId topic, CausalDependency cause) =>
        IsClosed(topic, cause.Log, cause.Seq)
        || watch.HoldsAnother(node.Number, topic, cause)
        || watch.WasRevoked(node.Number, topic, new(cause.Log, cause.Seq))
        || watch.WasSkipped(node.Number, topic, new(cause.Log, cause.Seq))
        || IsTakenAway(topic, cause);

    /// <summary>All of these slots, if there are any: nobody could serve them.</summary>
    private bool WereLost(TopicId topic, LogId log, long first, long last)
    {
        while (first <= last && watch.WasLost(node.Number, topic, new(log, first)))
        {
            first++;
        }

        return first > last;
    }

    private bool IsClosed(TopicId topic, LogId log, long seq) =>
        node.Record.Closed.TryGetValue((topic, log), out var slot) && slot <= seq;

    /// <summary>The policy of its topic ends the log before that slot.</summary>
    private bool IsTakenAway(TopicId topic, CausalDependency dependency) =>
        node.Topics.Single(t => t.Id == topic) is { Name.IsPublic: false } governed
        && node.RightsIn(governed).RulingOn(dependency.Log).End <= dependency.Seq;

    private bool IsAnyClosed(TopicId topic) =>
        node.Record.Closed.Keys.Any(c => c.Topic == topic)
        || !node.Topics.Single(t => t.Id == topic).Name.IsPublic;

    private Line LineOf(TopicId topic)
    {
        if (!_topics.TryGetValue(topic, out var line))
        {
            _topics[topic] = line = new();

            // A restored store may begin with a past that it has delivered and trimmed already.
            foreach (var log in node.Load(node.Topics.Single(t => t.Id == topic)).Logs)
            {
                line.Heads[log.Log] = log.FloorMax - 1;
                line.IsTrimmed |= log.FloorMax > 1;
            }
        }

        return line;
    }

    private sealed class Line
    {
        public long Position { get; set; }

        public bool IsTrimmed { get; set; }

        public List<Entry> Entries { get; } = [];

        public Dictionary<LogId, long> Heads { get; } = [];
    }
}
