namespace Gossip.NodeSimulation.Requests;

/// <summary>One call, what its step asks of the handler, and what has become of it.</summary>
internal sealed class SentRequest(int number, Command step, Instance caller, TimeSpan sentAt)
{
    public const string Replied = "ok";
    public const string Canceled = "canceled";

    public string Text { get; } = $"request {number}";

    public Instance Caller => caller;

    public TimeSpan SentAt => sentAt;

    public TimeSpan Timeout => step.Has("timeout") ? step.Duration("timeout") : 10.Seconds();

    public TimeSpan Deadline => sentAt + Timeout;

    public TimeSpan ResponderWait => step.Has("wait") ? step.Duration("wait") : 2.Seconds();

    /// <summary>The name of the only member that accepts it, if responders are selective.</summary>
    public string? Subject => step.Find("subject");

    /// <summary>The time after which the caller cancels; null if it does not.</summary>
    public TimeSpan? Patience => step.Has("cancel") ? step.Duration("cancel") : null;

    public TimeSpan HandlingTime => step.Duration("takes");

    /// <summary>The result that the caller gets if the handler finishes in time.</summary>
    public string PlannedResult => step.Find("error") ?? Replied;

    /// <summary>Null until a handler has started.</summary>
    public Instance? Responder { get; set; }

    public string Reply => $"{Responder} answers {Text}";

    /// <summary>The code of the error, or <see cref="Replied"/>; null during the call.</summary>
    public string? Result { get; set; }

    public override string ToString() => $"{Text} of {caller}";
}
