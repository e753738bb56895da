namespace Gossip.NodeSimulation;

/// <summary>A call that schedules or cancels. It may take effect even if it fails.</summary>
internal sealed class DelayCall(ScheduleHolder holder, string name)
{
    public ScheduleHolder Holder => holder;

    /// <summary>The delay key or the message id.</summary>
    public string Name => name;

    public TimeSpan At { get; } = holder.Instance.Process.Loop.Now;

    public ClockBelief Clock { get; } = holder.History.AddSample().Clock;

    /// <summary>The message that the node listed under the name when the call began.</summary>
    public DelayedMessage? Seen { get; } = holder.Waiting.GetValueOrDefault(name);

    public TimeSpan? AcknowledgedAt { get; set; }

    public override string ToString() => $"the call at {holder} at {At.TotalSeconds:F3}";
}
