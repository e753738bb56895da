using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// What the node keeps of a consumer group outside of its state machine, and so through a restart
/// of that machine. Thread-safe.
/// </summary>
internal sealed class KnownGroup(GroupId id)
{
    private readonly long[] _counts = new long[Enum.GetValues<GroupCounter>().Length];
    private volatile GroupView _view = new(id, GroupState.None, [], GroupProblems.None);

    public GroupId Id => id;

    public GroupView View
    {
        get => _view;
        set => _view = value;
    }

    public long this[GroupCounter counter] => Interlocked.Read(ref _counts[(int)counter]);

    public void Count(GroupCounter counter, long amount) =>
        Interlocked.Add(ref _counts[(int)counter], amount);
}

/// <summary>What this node's workers have done since it started.</summary>
internal enum GroupCounter
{
    Handled,
    Failed,
    Skipped,
    DeadLettersWritten,
}
