namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// The parts of a group's state or status that grow with the number of logs. They are sent and
/// stored as changes: a changed log is replaced in all of them, so sets can also shrink.
/// </summary>
internal sealed record GroupSets(
    MessageFrontier Progress, MessageFrontier Skipped, MessageFrontier Lost,
    MessageFrontier SentBack, MessageFrontier Missing)
{
    /// <summary>The logs of all sets together.</summary>
    public int LogCount => All.Sum(set => set.LogCount);

    public int StepCount => All.Sum(set => set.StepCount);

    private MessageFrontier[] All => [Progress, Skipped, Lost, SentBack, Missing];

    public static GroupSets Of(GroupState state, MessageFrontier? missing = null) => new(
        state.Progress, state.Epoch.Start?.Skipped ?? MessageFrontier.Empty, state.Lost,
        state.Epoch.SentBack, missing ?? MessageFrontier.Empty);

    public static GroupSets Of(GroupStatus status) => Of(status.State, status.Missing);

    public GroupState PutInto(GroupState state) => state with
    {
        Progress = Progress,
        Lost = Lost,
        Epoch = state.Epoch with
        {
            SentBack = SentBack,
            Start = state.Epoch.Start is { } start ? start with { Skipped = Skipped } : null,
        },
    };

    public GroupStatus PutInto(GroupStatus status) =>
        status with { State = PutInto(status.State), Missing = Missing };

    /// <inheritdoc cref="MessageFrontier.LogsThatDifferFrom"/>
    public MessageFrontier LogsThatDifferFrom(GroupSets other) =>
        Zip(other, static (own, other) => own.LogsThatDifferFrom(other)).All
            .Aggregate(static (all, next) => all.Union(next));

    /// <inheritdoc cref="MessageFrontier.InLogsOf"/>
    public GroupSets InLogsOf(MessageFrontier logs) => Zip(this, (set, _) => set.InLogsOf(logs));

    /// <summary>Replaces some logs with what the changes have of them.</summary>
    public GroupSets Replace(MessageFrontier logs, GroupSets changes) =>
        Zip(changes, (set, changed) => set.WithoutLogsOf(logs).Union(changed));

    /// <inheritdoc cref="MessageFrontier.SharedWith"/>
    public GroupSets SharedWith(GroupSets model) =>
        Zip(model, static (set, other) => set.SharedWith(other));

    /// <summary>Measures the memory that these sets do not share with others.</summary>
    public int CountStepsApartFrom(GroupSets model) =>
        Zip(model, static (set, other) => set.InLogsOf(set.LogsThatDifferFrom(other))).StepCount;

    private GroupSets Zip(
        GroupSets other, Func<MessageFrontier, MessageFrontier, MessageFrontier> combine) => new(
        combine(Progress, other.Progress), combine(Skipped, other.Skipped),
        combine(Lost, other.Lost), combine(SentBack, other.SentBack),
        combine(Missing, other.Missing));
}
