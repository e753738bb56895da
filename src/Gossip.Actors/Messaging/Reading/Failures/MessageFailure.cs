namespace Gossip.Actors.Messaging.Reading.Failures;

/// <summary>Describes a message on which a consumer has given up.</summary>
/// <param name="Topic">The topic of the message.</param>
/// <param name="Id">The id of the message.</param>
/// <param name="Error">The last error in full, which may contain secrets.</param>
internal sealed record MessageFailure(TopicRef Topic, string Id, string Error)
{
    /// <summary>The name of the exception's type, which any reader may see.</summary>
    public string ErrorType { get; init; } = "";

    /// <summary>The name of the topic actor; null for a consumer group.</summary>
    public string? Actor { get; init; }

    /// <summary>Null for a consumer that gives up after a time instead.</summary>
    public int? Attempts { get; init; }

    public static string ErrorOf(Exception cause) => $"{cause.GetType().Name}: {cause.Message}";
}
