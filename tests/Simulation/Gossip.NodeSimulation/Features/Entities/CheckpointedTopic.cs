using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// An owned topic of the first member, whose checkpoints replace events within half a minute.
/// </summary>
internal sealed class CheckpointedTopic(EntitiesFeature feature)
{
    /// <summary>A checkpoint is written only if it lets retention delete a block of a log.
    /// </summary>
    private const int BlockLength = 1_024;

    private readonly Dictionary<Machine, bool> _hasCheckpoint = [];
    private readonly Dictionary<Instance, IReplicatedEntities<Notebook>> _attached = [];
    private readonly List<Did> _keys = [];
    private readonly HashSet<Did> _invited = [];
    private TopicRef? _topic;
    private bool _hasFullBlock;

    /// <summary>Returns null until the node has the right to write.</summary>
    public IReplicatedEntities<Notebook>? Find(Instance instance) =>
        _attached.GetValueOrDefault(instance);

    public async Task AttachAsync(Instance instance)
    {
        var node = instance.Node;
        _keys.Add(node.Did);
        if (instance.Machine.Name == feature.World.Story.Members[0])
        {
            instance.KeepRunning("entity owner", () => InviteAllAsync(instance));
        }

        while (!_invited.Contains(node.Did))
        {
            await instance.DelayAsync(0.5.Seconds());
        }

        var topic = _topic!.Value;
        await node.JoinAsync(topic);
        while ((await node.TopicsAsync()).Single(t => t.Id == topic.Id).Policy?.MayWrite != true)
        {
            await instance.DelayAsync(0.5.Seconds());
        }

        _attached[instance] =
            await node.AttachEntitiesAsync(topic.Name, new Notebook(feature, instance));
    }

    /// <summary>Fills a block of the node's log with messages that are no events.</summary>
    public async Task PadAsync(Instance instance)
    {
        for (var i = 0; i < BlockLength; i++)
        {
            await instance.Node.PublishAsync(_topic!.Value.Name.Value, "padding");
        }

        _hasFullBlock = feature.World.Story.Members.Count > 1;
    }

    public async Task AuditAsync(Instance instance) =>
        _hasCheckpoint[instance.Machine] = await instance.Node.CheckpointsAsync(_topic!.Value.Name)
            is [{ State: CheckpointState.Current, Missing: [] }];

    public IEnumerable<Finding> FindUnmet() =>
        from node in _hasCheckpoint
        where _hasFullBlock && !node.Value
        select feature.Describe("no-checkpoint", $"{node.Key} has no acknowledged checkpoint.");

    private async Task InviteAllAsync(Instance owner)
    {
        var (node, name) = (owner.Node, TopicName.Of(feature.Name, owner.Node.Did));
        _topic ??= (await node.TopicsAsync()).FirstOrDefault(t => t.Name == name) is { } existing
            ? new(existing.Id, name)
            : await node.Policies.CreateAsync(feature.Name, new() { Keep = 5.Seconds() });
        _invited.Add(node.Did);
        while (_invited.Count < feature.World.Story.Members.Count)
        {
            foreach (var key in _keys.Except(_invited).ToList())
            {
                await node.Policies.InviteAsync(name, key, new());
                _invited.Add(key);
            }

            await owner.DelayAsync(0.5.Seconds());
        }
    }
}
