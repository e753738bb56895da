using Akka.Actor;
using Akka.Pattern;
using Gossip.Actors.Api.Adapters.Outbox;

namespace Gossip.Actors;

/// <summary>
/// Publishes the tagged events of Akka.Persistence to a topic: each at least once, and those of one
/// persistent actor in order.
/// </summary>
public static class GossipOutbox
{
    /// <summary>The header that holds the persistence id of the event.</summary>
    public const string PersistenceIdHeader = "persistence-id";

    /// <summary>The header that holds the sequence number of the event.</summary>
    public const string SequenceNrHeader = "sequence-nr";

    private const int NameLengthMax = 128;

    /// <summary>The wait after a first failure. It doubles with each further one.</summary>
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest wait, and so the longest delay after an outage has ended.</summary>
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the props of an outbox, which retries after every failure. Run one outbox of a name
    /// for each journal: if several instances share the journal, run it as a cluster singleton.
    /// </summary>
    /// <param name="publisher">The node, or the service of the same type.</param>
    /// <param name="options">The events and the topic.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="GossipException">topic-in-memory.</exception>
    public static Props Props(IGossipPublisher publisher, OutboxOptions options) =>
        Props(publisher, options, _ => { });

    /// <summary>As above, and reports each failure, and null when the outbox works again.</summary>
    internal static Props Props(
        IGossipPublisher publisher, OutboxOptions options, Action<string?> report)
    {
        DurableFeature.Outboxes.ThrowIfInMemory(options.Topic);
        (publisher as GossipNode)?.Options.RequireStore("An outbox for the topic", options.Topic);
        if (RefusalOf(options) is { } refusal)
        {
            throw new ArgumentException(refusal, nameof(options));
        }

        return BackoffSupervisor.Props(
            Akka.Pattern.Backoff
                .OnStop(
                    Akka.Actor.Props.Create(() => new OutboxActor(publisher, options, report)),
                    "outbox", BackoffMin, BackoffMax, randomFactor: 0.2, maxNrOfRetries: -1)
                .WithAutoReset(BackoffMax)
                .WithSupervisorStrategy(new(_ => Directive.Stop)));
    }

    private static string? RefusalOf(OutboxOptions options) =>
        options.Name.Length is 0 or > NameLengthMax
        || !options.Name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? $"The name of an outbox must be 1 to {NameLengthMax} letters, digits, '.', '_' or "
                + $"'-', but is '{options.Name}'."
        : options.Tag.Length == 0 ? "The tag of an outbox must not be empty."
        : options.LateCommitWindow < TimeSpan.Zero
            ? "The LateCommitWindow of an outbox must not be negative."
        : TopicRef.TryParse(options.Topic, out _, out _) ? null
        : TopicName.Refusal(options.Topic);
}
