using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// Keeps the label of an owned topic from silently meaning the public topic of that name: such a
/// public topic is joined only on explicit request, and its use causes a warning. Only the HTTP
/// API, which commands use, resolves a label. In code and settings it would mean different topics
/// on different nodes.
/// </summary>
internal sealed class TopicLabels
{
    private static readonly ImmutableSortedSet<string> None =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly ConcurrentDictionary<string, ImmutableSortedSet<string>> _owned = new();

    /// <summary>
    /// The last owned topic with each label that was left. A script that still uses the label must
    /// not join the public topic of that name, and publish to everyone.
    /// </summary>
    private readonly ConcurrentDictionary<string, TopicName> _left = new();

    /// <summary>Records a topic that this node has joined.</summary>
    public void Add(TopicName name)
    {
        if (!name.IsPublic)
        {
            _owned.AddOrUpdate(
                name.Label, _ => None.Add(name.Value), (_, names) => names.Add(name.Value));
        }
    }

    /// <summary>Records a topic that this node has left.</summary>
    public void Remove(TopicName name)
    {
        if (!name.IsPublic)
        {
            _left[name.Label] = name;
            _owned.AddOrUpdate(name.Label, _ => None, (_, names) => names.Remove(name.Value));
        }
    }

    /// <summary>The one owned topic with this label; null if there are none or several.</summary>
    public TopicName? OnlyTopicWith(TopicName label) =>
        NamesOf(label) is { Count: 1 } names ? new(names[0]) : null;

    /// <summary>The joined owned topics with this label.</summary>
    public IEnumerable<TopicName> TopicsWith(TopicName label) =>
        NamesOf(label).Select(name => new TopicName(name));

    /// <summary>Whether a name has no owner, and is the label of an owned topic here.</summary>
    public bool IsLabel(TopicName name) => name != default && !NamesOf(name).IsEmpty;

    /// <summary>Whether a name is the label of an owned topic that this node has left.</summary>
    public bool WasLabel(TopicName name) => name != default && _left.ContainsKey(name.Value);

    /// <summary>Says what to write instead of a label whose public topic is not joined.</summary>
    public string Advice(TopicName label) =>
        (!IsLabel(label) && _left.TryGetValue(label.Value, out var left)
            ? $"This node has left the owned topic '{left}'. To use it, join it by its reference."
            : $"'{label}' is only the label of an owned topic on this node. Use the full name: "
                + $"{FullNames(label)}.")
        + $" To use the public topic '{label}', which any node can read, join it explicitly "
        + "(JoinPublicAsync, or POST with ?public=true): "
        + ShellCommand.Format("gossip topics join", [label.Value], " --public");

    /// <summary>The warning for a label whose public topic is joined too.</summary>
    public string Warning(TopicName label) =>
        $"'{label}' means the public topic, which any node can read. For the owned topic with "
        + $"that label, use the full name: {FullNames(label)}";

    /// <summary>The warning for a setting that names a label whose public topic is not joined.
    /// </summary>
    public string SettingWarning(string setting, TopicName label) =>
        $"The entry '{label}' in {setting} has no effect. {Advice(label)}";

    private string FullNames(TopicName label) => string.Join(" or ", NamesOf(label));

    private ImmutableSortedSet<string> NamesOf(TopicName label) =>
        _owned.GetValueOrDefault(label.Value, None);
}
