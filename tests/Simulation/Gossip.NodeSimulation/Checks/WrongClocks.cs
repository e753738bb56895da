using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Tells when a node cannot know the time, for which the manual makes exceptions.
/// </summary>
internal sealed class WrongClocks(World world)
{
    /// <summary>Peers learn of a corrected clock within this time.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan IdWindow = new GossipRetentionOptions().MessageIdWindow;

    private readonly List<(Instance Instance, TimeSpan Error)> _wrongStarts = [];

    /// <summary>Whether the clocks of two machines have had the same large error together.
    /// </summary>
    private bool HaveAgreed => Faults.Any(one => Faults.Any(other =>
        one.Command.Text("at") != other.Command.Text("at") && ErrorOf(one) == ErrorOf(other)
        && one.At <= other.At && other.At <= one.At + one.Command.Duration("for") + NoticeTime));

    /// <summary>Whether wrong clocks can have been most of those that some node was comparing.
    /// </summary>
    public bool MayHaveAgreed => HaveAgreed && (world.Story.Members.Count <= 3 || FaultCount > 2
        || world.Accidents.Include(FaultKinds.Kill));

    /// <summary>
    /// Whether members may have confirmed a step forward, which then looks like a frozen machine.
    /// </summary>
    public bool MayLookLikeFreeze => MayHaveAgreed
        || (HasCorrectedStart && (world.Story.Members.Count < 3 || FaultCount > 1));

    /// <summary>Whether a node can have had a wrong time without a reason to doubt it.</summary>
    public bool MayBeTrustedWrongly => MayHaveAgreed || _wrongStarts.Count > 0;

    private bool HasCorrectedStart => _wrongStarts.Exists(start =>
        start.Error < TimeSpan.Zero && start.Instance.Machine.Hardware.ClockError > start.Error);

    private int FaultCount =>
        world.Story.Steps.Count(step => step.Feature is null && step.At <= world.Now);

    private IEnumerable<Step> Faults => world.Story.Steps.Where(step =>
        step.Command.Name == "clock" && step.At <= world.Now
        && ErrorOf(step).Duration() > ClockBelief.Tolerance);

    public void RecordStart(Instance instance)
    {
        var error = instance.Machine.Hardware.ClockError;
        if (error.Duration() > ClockBelief.Tolerance)
        {
            _wrongStarts.Add((instance, error));
        }
    }

    /// <summary>
    /// Whether two copies of a message look like two uses of its id, because a node that could not
    /// know better has dated one of them. A node that has only seen its clock jump back does know.
    /// </summary>
    public bool CanSeparate(DateTimeOffset one, DateTimeOffset other) =>
        (one - other).Duration() >= IdWindow
        && (IsAhead(one) || IsAhead(other) || MayHaveAgreed
            || _wrongStarts.Exists(start => start.Error.Duration() >= IdWindow));

    public bool IsAhead(DateTimeOffset time) => time > world.Loop.TrueTime + ClockBelief.Tolerance;

    private static TimeSpan ErrorOf(Step fault) => fault.Command.Duration("by");
}
