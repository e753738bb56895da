namespace Gossip.NodeSimulation;

/// <summary>What its callers and readers know about a delayed message.</summary>
internal sealed class DelayedMessage(string marker, Command step)
{
    public string Marker => marker;

    public Command Step => step;

    public TimeSpan Delay { get; } = step.Duration("delay");

    public List<DelayCall> Attempts { get; } = [];

    public string Name => Attempts[0].Name;

    /// <summary>The earliest due time by a correct clock.</summary>
    public TimeSpan DueAt => Attempts[0].At + Delay;

    public bool IsAcknowledged => Attempts.Exists(call => call.AcknowledgedAt is not null);

    /// <summary>When the first reader got it.</summary>
    public TimeSpan? ReadAt { get; set; }

    /// <summary>The first publication that a reader on the publishing node has seen.</summary>
    public DelayedPublication? Publication { get; set; }

    /// <summary>The instances that have stored something that ends its schedule, and when.
    /// </summary>
    public List<(ScheduleHolder Holder, TimeSpan At)> Removals { get; } = [];

    /// <summary>The instances that have listed it again after such a removal.</summary>
    public List<ScheduleHolder> RelistedBy { get; } = [];

    /// <summary>The errors of the times from which its due time was computed or corrected.
    /// </summary>
    public IEnumerable<TimeSpan> SchedulingErrors =>
        from call in Attempts
        from sample in call.Holder.History.Since(call.At)
        select sample.Clock.Error;

    public override string ToString() => marker;
}

/// <summary>The moment at which a node has published a delayed message, and its state.</summary>
internal sealed record DelayedPublication(DelayedMessage Message, ScheduleHolder By, TimeSpan At)
{
    /// <summary>After the decision, the first publish of a run can wait for two seconds.</summary>
    private static readonly TimeSpan DecisionTime = TimeSpan.FromSeconds(2);

    /// <summary>Due times and readings of the clock are rounded to milliseconds.</summary>
    public static TimeSpan Rounding { get; } = TimeSpan.FromMilliseconds(2);

    /// <summary>The states in which the node may have decided to publish.</summary>
    public List<NodeHistory.Sample> States { get; } = By.History.Since(At - DecisionTime);

    public bool IsOwn => By.IsAuthorOf(Message);

    /// <summary>The true time before which the message was not due by the node's clock.</summary>
    public TimeSpan EarliestDueAt
    {
        get
        {
            var lag = -Message.SchedulingErrors.Append(TimeSpan.Zero).Min();
            var lead = By.History.Since(Message.Attempts[0].At)
                .SelectMany(state => new[] { state.Clock.RawError, state.Clock.Error, default })
                .Max();
            return new[] { Message.DueAt - lag - lead - Rounding, At }.Min();
        }
    }

    public override string ToString() => $"{By} published {Message} at {At.TotalSeconds:F3}";
}
