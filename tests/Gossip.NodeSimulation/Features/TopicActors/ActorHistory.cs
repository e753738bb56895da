using Gossip.Actors;
using Change = Gossip.NodeSimulation.ListActor.Change;

namespace Gossip.NodeSimulation;

/// <summary>What the actor on one disk has done across restarts, and the checks of that.</summary>
internal sealed class ActorHistory(ActorsFeature feature, StoreId store)
{
    private static readonly Situation Replayed = new("actors: a message was replayed");
    private static readonly Situation Retrying = new("actors: a failing actor was parked");

    private readonly Dictionary<string, int> _attempts = [];
    private readonly HashSet<Change> _handled = [];

    /// <summary>The message that has failed and has not succeeded since.</summary>
    private string? _failing;

    /// <summary>The state with which the actor has last answered.</summary>
    public IReadOnlyList<Change> Answer { get; private set; } = [];

    /// <summary>Whether an operator has given up the state, as the manual says.</summary>
    public bool WasDiscarded { get; private set; }

    /// <summary>The machines on which the actor has run. A seat can have several.</summary>
    public HashSet<Machine> Machines { get; } = [];

    private World World => feature.World;

    /// <summary>The output has no marker, because it is not a copy of the message.</summary>
    public string OutputFor(Change change) => $"{store} {change.Id}";

    public (TimeSpan Work, bool Fails) BeginAttempt(string marker)
    {
        var step = feature.Inputs[marker].Step;
        var earlier = _attempts.GetValueOrDefault(marker);
        _attempts[marker] = earlier + 1;
        var work = earlier == 0 ? step.Duration("work") : TimeSpan.Zero;
        var fails = earlier < step.Number("fails");
        _failing = fails ? marker : _failing;
        return (work, fails);
    }

    public void RecordHandled(IReadOnlyList<Change> state, bool isReplaying)
    {
        World.Ledger.Count(Replayed, isReplaying);
        CheckReplayFlag(state[^1], isReplaying);
        CheckRepeats(state);
        _handled.UnionWith(state);
        _failing = _failing == state[^1].Marker ? null : _failing;
    }

    /// <summary>Queries wait for a replay, so each answer continues the previous one.</summary>
    public void RecordAnswer(IReadOnlyList<Change> state)
    {
        if (!state.Take(Answer.Count).SequenceEqual(Answer)
            && !World.Accidents.Include(FaultKinds.Fork))
        {
            feature.Fail("state-regressed", $"{store} had {List(Answer)}, then {List(state)}.");
        }

        CheckRepeats(state);
        Answer = state;
    }

    public void RecordDiscard() => (WasDiscarded, Answer) = (true, []);

    /// <summary>An actor needs an operator only if retention has deleted what it needs.</summary>
    public void CheckParked(TopicActorStatus status)
    {
        World.Ledger.Count(Retrying, status.NextRetry is not null);
        if (status.NextRetry is null && !MayNeedDeletedMessages())
        {
            var check = _failing is null ? "parked" : "parked-while-failing";
            feature.Fail(check, $"The actor at {store} is parked: {status.LastError}");
        }
    }

    private static string List(IEnumerable<Change> state) =>
        $"[{string.Join(' ', state.Select(change => change.Marker))}]";

    /// <summary>After a withdrawal, the actor needs even the messages that it has handled.
    /// </summary>
    private bool MayNeedDeletedMessages()
    {
        var unhandled = feature.Inputs.Values.ExceptBy(
            _handled.Select(change => change.Marker), input => input.Marker);
        return feature.Keep is { } keep && (World.Accidents.Include(FaultKinds.Fork)
            || unhandled.Any(input => World.Now - input.At >= keep));
    }

    private void CheckReplayFlag(Change change, bool isReplaying)
    {
        // A restored disk remembers what an earlier history has handled.
        if (isReplaying && !_handled.Contains(change) && store.Generation == 0)
        {
            feature.Fail("false-replay", $"{store} replays the new {change.Marker}.");
        }

        // An entry counts as handled only once its output is stored.
        if (!isReplaying && _handled.Contains(change) && !MayHaveLostOutput(change)
            && !HasSuffered(FaultKinds.Kill | FaultKinds.Hindrance)
            && !World.Accidents.Include(FaultKinds.Fork))
        {
            feature.Fail("replay-not-marked", $"{store} handles {change.Marker} as new again.");
        }
    }

    /// <summary>
    /// A node whose key is older than its store holds output back until it has recovered its
    /// publish keys from its peers. A shutdown cannot wait for a peer that does not answer.
    /// </summary>
    private bool MayHaveLostOutput(Change change) => change == _handled.Last()
        && (store.Generation > 0 || World.Story.Sites.Count > 0)
        && HasSuffered(FaultKinds.Stop);

    private bool HasSuffered(FaultKinds kinds) =>
        Machines.Any(machine => World.Accidents.Include(kinds, machine));

    /// <summary>Several nodes can publish a withdrawn message again, each with a new id.</summary>
    private void CheckRepeats(IReadOnlyList<Change> state)
    {
        var distinct = World.Accidents.Include(FaultKinds.Fork)
            ? state.Distinct()
            : state.DistinctBy(change => change.Marker);
        if (distinct.Count() < state.Count)
        {
            feature.Fail("counted-twice", $"The state at {store} is {List(state)}.");
        }
    }
}
