using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>What a node does in a consumer group. The numbers are those on the wire.</summary>
internal enum WorkerRole
{
    /// <summary>It runs no worker, and only stores and relays the progress.</summary>
    None = 0,

    /// <summary>Its worker is still learning who the others are, stands by or is paused.</summary>
    Joining = 1,

    Working = 2,

    /// <summary>Its worker waits for running handlers, and gets no more buckets.</summary>
    Leaving = 3,
}

/// <summary>
/// All that one node says about one consumer group. The one with the highest version replaces all
/// others of that node. A partial one is completed before anything in it is used.
/// </summary>
internal sealed record GroupStatus(string Group, Did Node, long Version, GroupState State)
{
    /// <summary>The time after which the others forget the status, and so the worker.</summary>
    public required TimeSpan Lifetime { get; init; }

    public WorkerRole Role { get; init; }

    public string WorkerName { get; init; } = "";

    /// <summary>The worker's <see cref="WorkerSettings.Run"/>; 0 if it runs release 0.6.0.
    /// </summary>
    public ulong Run { get; init; }

    /// <inheritdoc cref="WorkerSettings.NodeName"/>
    public string? NodeName { get; init; }

    /// <inheritdoc cref="GroupWorker.IsPaused"/>
    public bool IsPaused { get; init; }

    /// <inheritdoc cref="GroupWorker.IsPausedAlone"/>
    public bool IsPausedAlone { get; init; }

    /// <summary>The name under which people know the worker.</summary>
    public string ShownName => NodeName is { } name && WorkerName == $"{Node}" ? name : WorkerName;

    /// <summary>The application that has registered the worker; empty for any other.</summary>
    public string Application { get; init; } = "";

    /// <inheritdoc cref="WorkerSettings.Rules"/>
    public ulong Rules { get; init; }

    /// <summary>Null without a worker.</summary>
    public TypeSelection? Types { get; init; }

    /// <summary>The condition of the topic on the node.</summary>
    public TopicCondition Condition { get; init; }

    /// <summary>The buckets that the worker has, or waits for.</summary>
    public ulong Claims { get; init; }

    /// <summary>The claimed buckets on which the worker has started.</summary>
    public ulong Granted { get; init; }

    /// <summary>Buckets with messages that this node cannot read, but another worker can.</summary>
    public ulong Declined { get; init; }

    /// <summary>The worker's buckets that have made no progress for too long.</summary>
    public ulong Stuck { get; init; }

    /// <summary>The causes of <see cref="Stuck"/>, which release 0.6.0 does not tell.</summary>
    public ImmutableArray<GroupStall> Stalls { get; init; } = [];

    /// <summary>Whether every receiver should answer with a status of its own.</summary>
    public bool Asks { get; init; }

    /// <summary>The version last seen of each other node, by <see cref="Did.Tag"/>.</summary>
    public ImmutableArray<(ulong Node, long Version)> Seen { get; init; } = [];

    /// <summary>The nodes that got this status from its author. Nobody relays it to them.</summary>
    public ImmutableArray<ulong> Recipients { get; init; } = [];

    /// <summary>Unhandled messages that this node has deleted, or could not get.</summary>
    public MessageFrontier Missing { get; init; } = MessageFrontier.Empty;

    /// <summary>
    /// A random number for the statuses that build on each other. It changes when the author
    /// restarts, and is 0 while the author sends only complete ones.
    /// </summary>
    public ulong Series { get; init; }

    /// <summary>A partial status has all changes after this version. 0 in a complete one.</summary>
    public long Since { get; init; }

    /// <summary>Names the logs that a partial status replaces; see <see cref="GroupSets"/>.
    /// </summary>
    public MessageFrontier Changed { get; init; } = MessageFrontier.Empty;

    /// <summary>Whether it travels without the logs that have not changed.</summary>
    public bool IsPartial => Since != 0;

    public StatusLabel Label => new(Group, Node, Lifetime, IsPartial);

    /// <summary>What the author signs. It is valid in one topic of one network only.</summary>
    public static EntryId StatementOf(string network, TopicId topic, ReadOnlySpan<byte> status) =>
        new(Hash.Of(
            "gossip/group-status/1",
            [
                .. topic.Hash.ToArray(), .. System.Text.Encoding.UTF8.GetBytes(network), 0,
                .. status,
            ]));

    /// <summary>The last version that the author saw of a node; 0 for none.</summary>
    public long SeenOf(Did node)
    {
        var tag = node.Tag;
        return Seen.FirstOrDefault(seen => seen.Node == tag).Version;
    }
}
