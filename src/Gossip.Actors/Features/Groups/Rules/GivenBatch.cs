namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>The messages of one fetch, which can belong to several buckets.</summary>
internal sealed class GivenBatch(long firstToken, TimeSpan givenAt)
{
    /// <summary>The others follow without a gap.</summary>
    public long FirstToken => firstToken;

    public TimeSpan GivenAt { get; } = givenAt;

    /// <summary>In their order. A message that has another batch by now is settled.</summary>
    public List<QueuedMessage> Messages { get; } = [];

    /// <summary>The number of messages that are not settled.</summary>
    public int Leases { get; set; }

    public bool HasRetries { get; set; }

    /// <summary>When the caller got it, which can be after a write.</summary>
    public TimeSpan SentAt { get; set; } = givenAt;

    /// <summary>When it was given out, or any of its messages was last settled.</summary>
    public TimeSpan ActiveAt { get; set; } = givenAt;

    /// <summary>When the messages that are not settled count as failed.</summary>
    public TimeSpan Deadline { get; set; } = TimeSpan.MaxValue;

    public IEnumerable<QueuedMessage> Unsettled => Messages.Where(message => message.Batch == this);
}
