using System.Text;
using Gossip.Actors.Features.Delayed.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Clocks;

namespace Gossip.Simulation.Scenarios;

/// <summary>Knows what was acknowledged and the true time, and checks the nodes against both.
/// </summary>
internal sealed class AccidentLedger(Cluster cluster)
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(ClockJudge.Tolerance);

    private readonly List<(string Text, TopicRef Topic, EntryId Entry)> _messages = [];
    private readonly Dictionary<string, (TimeSpan DueAt, EntryId Entry)> _schedules = [];
    private readonly HashSet<string> _canceled = [];
    private int _names;

    /// <summary>The messages of which a copy has survived all lost disks.</summary>
    public IEnumerable<(string Text, TopicRef Topic)> Surviving => _messages
        .Where(message => cluster.Watch.Acknowledged.ContainsKey(message.Entry))
        .Select(message => (message.Text, message.Topic));

    /// <summary>The surviving schedules that nobody has canceled, with their true due times.
    /// </summary>
    public IEnumerable<(string Id, TimeSpan DueAt)> Schedules => _schedules
        .Where(item => cluster.Watch.Acknowledged.ContainsKey(item.Value.Entry))
        .Where(item => !_canceled.Contains(item.Key))
        .Select(item => (item.Key, item.Value.DueAt));

    public int Acknowledged => _messages.Count;

    /// <summary>The own messages that one of two members has published early.</summary>
    public int EarlyInPair { get; private set; }

    public static string TextOf(ReadOnlyMemory<byte> data) => Encoding.UTF8.GetString(data.Span);

    public string NextName() => $"m{++_names}";

    public void Publish(SimulatedProcess process, TopicRef topic)
    {
        var text = NextName();
        if (process.Publish(topic.Id, new Payload(Encoding.UTF8.GetBytes(text))) is { } receipt)
        {
            _messages.Add((text, topic, receipt.Entry));
        }
    }

    public string Schedule(SimulatedProcess process, TimeSpan delay)
    {
        var (id, dueAt) = (NextName(), cluster.Time.Now + delay);
        _schedules[id] = (dueAt, process.Schedules!.Schedule(id, delay)!.Entry);
        return id;
    }

    public void Cancel(SimulatedProcess process, string id)
    {
        process.Schedules!.Cancel(id);
        _canceled.Add(id);
    }

    /// <summary>Of two members that disagree, neither can know which is right.</summary>
    public void NotePublished(ScheduleTerms terms, SimulatedNode node)
    {
        var id = terms.Id;
        var early = _schedules[id].DueAt - cluster.Time.Now;
        if (early > Tolerance)
        {
            var isOwnInPair = node.Options.Members.Count == 2 && terms.Author == $"{node.Did}";
            Broken.Unless(isOwnInPair, $"node {node.Number} has published {id} {early} early");
            EarlyInPair++;
        }

        Broken.Unless(
            !_canceled.Contains(id), $"node {node.Number} has published {id}, which was canceled");
    }

    /// <summary>All values of the scenario outlive it.</summary>
    public void NoteDropped(string key, SimulatedNode node) => throw new BrokenException(
        $"node {node.Number} would drop the valid value {key} at {cluster.Time.Now}");
}
