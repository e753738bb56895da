namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// What a consumer group does differently in a memory topic. A restarted node has no progress, logs
/// come and go without end, and messages expire at about the same time on all nodes, so no worker
/// waits for another one to handle them. It takes the place of <see cref="MissingMessages"/>.
/// </summary>
/// <param name="logs">The logs of the group's topic.</param>
/// <param name="findLetters">Returns the logs of its dead-letter topic; null before the join.
/// </param>
internal sealed class MemoryGroup(RememberedSets logs, Func<RememberedSets?> findLetters)
{
    /// <summary>Until when each member is awaited.</summary>
    private readonly Dictionary<Did, TimeSpan> _answersDue = [];

    private readonly FrontierDifference _unhandled = new();
    private TimeSpan? _firstMemberAt;

    /// <summary>The epoch that this node last saw, and since when; null without a group.</summary>
    private (GroupEpoch Epoch, TimeSpan Since)? _followed;

    /// <summary>What was gone before this node knew the group. Others count it if it was lost.
    /// </summary>
    private MessageFrontier _earlier = MessageFrontier.Empty;

    private MessageFrontier _suspected = MessageFrontier.Empty;
    private TimeSpan _suspectedAt;

    /// <summary>What the last sweep has found, and the next one removes.</summary>
    private (MessageFrontier Unknown, MessageFrontier Lost, TimeSpan At) _swept =
        (MessageFrontier.Empty, MessageFrontier.Empty, TimeSpan.Zero);

    private MessageFrontier KnownLetters => findLetters()?.Known ?? MessageFrontier.Empty;

    /// <inheritdoc cref="RememberedSets.Add"/>
    public void NoteRead(GroupPage page) => logs.Add(page);

    /// <summary>
    /// Whether a member has connected and not yet told its progress. It may be sending messages
    /// that this node finished before a restart. Those expire within a period.
    /// </summary>
    public bool AwaitsProgress(StatusExchange others, TimeSpan patience, TimeSpan now)
    {
        var members = others.Peers.Members;
        _firstMemberAt ??= members.IsEmpty ? null : now;
        if (now - _firstMemberAt > logs.Period)
        {
            _answersDue.Clear();
            return false;
        }

        foreach (var (_, member) in members)
        {
            _answersDue[member] = others.Of(member) is not null
                ? TimeSpan.Zero
                : _answersDue.GetValueOrDefault(member, now + patience);
        }

        return members.Any(member => now < _answersDue[member.Did]);
    }

    /// <summary>Follows the state, so that only losses since the group's start count.</summary>
    public void Follow(GroupState state, TimeSpan now)
    {
        if (!state.Exists)
        {
            _followed = null;
        }
        else if (_followed is var (epoch, since) && state.Epoch.Continues(epoch))
        {
            _followed = (state.Epoch, since);

            // A node that is new to the topic learns only later which logs it has missed parts of.
            _earlier = now - since < logs.Period ? _earlier.Union(logs.Beginnings) : _earlier;
        }
        else
        {
            _followed = (state.Epoch, now);
            _earlier = logs.Missing;
        }
    }

    /// <summary>
    /// Returns what is newly lost: it has been missing here for the given time, which allows for
    /// progress that is still on its way.
    /// </summary>
    public MessageFrontier FindLost(GroupState state, TimeSpan patience, TimeSpan now)
    {
        var lacking = _followed is null
            ? MessageFrontier.Empty
            : _unhandled.Subtract(logs.Missing, state.Progress)
                .Except(state.Lost).Except(_earlier).Except(logs.Uncounted);
        _suspected = patience == TimeSpan.Zero ? lacking : _suspected.Intersect(lacking);
        if (!_suspected.IsEmpty && now - _suspectedAt < patience)
        {
            return MessageFrontier.Empty;
        }

        var lost = _suspected;
        _suspected = lacking.Except(lost);
        _suspectedAt = now;
        return lost;
    }

    /// <summary>
    /// Returns the state for a status. It has only the logs that this node knows, or nodes would
    /// keep giving each other back what they have dropped.
    /// </summary>
    public GroupState ToTell(GroupState state) => state with
    {
        Progress = state.Progress.InLogsOf(logs.Known),
        Lost = state.Lost.InLogsOf(logs.Known).Except(state.Progress),
        Epoch = state.Epoch with { SentBack = state.Epoch.SentBack.InLogsOf(KnownLetters) },
    };

    /// <summary>
    /// Once in each period, drops the logs that this node has not known since the last time. It
    /// cannot drop them sooner, because progress can arrive before its messages. Old losses in the
    /// worker's own buckets become progress, or each would leave a hole in a log that never ends.
    /// </summary>
    public GroupState Sweep(GroupState state, ulong granted, TimeSpan now)
    {
        if (now - _swept.At < logs.Period)
        {
            return state;
        }

        var unknown = state.Progress.Union(state.Lost).WithoutLogsOf(logs.Known)
            .Union(state.Epoch.SentBack.WithoutLogsOf(KnownLetters));
        var gone = unknown.InLogsOf(_swept.Unknown);
        var givenUp = _swept.Lost.Intersect(state.Lost).Intersect(logs.Missing).Ranges
            .Select(range => range with { Buckets = range.Buckets & granted });
        var progress = state.Progress.Union(MessageFrontier.Of(givenUp)).WithoutLogsOf(gone);
        var lost = state.Lost.Except(progress).WithoutLogsOf(gone);
        _swept = (unknown.WithoutLogsOf(gone), lost, now);
        _earlier = _earlier.InLogsOf(logs.Known);
        return state with
        {
            Progress = progress,
            Lost = lost,
            Epoch = state.Epoch with { SentBack = state.Epoch.SentBack.WithoutLogsOf(gone) },
        };
    }
}
