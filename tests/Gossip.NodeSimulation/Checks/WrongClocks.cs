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
    public bool MayHaveAgreed => Faults.Any(one => Faults.Any(other =>
        one.Command.Text("at") != other.Command.Text("at") && ErrorOf(one) == ErrorOf(other)
        && one.At <= other.At && other.At <= one.At + one.Command.Duration("for") + NoticeTime));

    /// <summary>Whether a node has started with a wrong clock, and so has seen no jump.</summary>
    public bool HasStartedWrong => _wrongStarts.Count > 0;

    /// <summary>
    /// Whether members may have confirmed a step forward, which then looks like a frozen machine.
    /// </summary>
    public bool MayLookLikeFreeze => MayHaveAgreed || _wrongStarts.Exists(start =>
        start.Error < TimeSpan.Zero && start.Instance.Machine.Hardware.ClockError > start.Error);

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
        && (IsAhead(one) || IsAhead(other) || HasStartedWrong || MayHaveAgreed);

    public bool IsAhead(DateTimeOffset time) => time > world.Loop.TrueTime + ClockBelief.Tolerance;

    private static TimeSpan ErrorOf(Step fault) => fault.Command.Duration("by");
}
