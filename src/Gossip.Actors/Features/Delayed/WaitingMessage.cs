using Gossip.Actors.Api.Packages;

namespace Gossip.Actors.Features.Delayed;

/// <summary>A delayed message that waits as a schedule, or as a row of an outbox.</summary>
/// <param name="Topic">The topic to which it will be published.</param>
/// <param name="Name">The delay key, or else the message id.</param>
/// <param name="DueAt">In Unix milliseconds; 0 if the schedule is malformed.</param>
/// <param name="Author">Null for a row.</param>
/// <param name="Bytes">The size of its data.</param>
/// <param name="Headers">Its headers. A list reads them only for the messages that it shows.
/// </param>
internal sealed record WaitingMessage(
    TopicName Topic, string Name, long DueAt, Did? Author, int Bytes,
    IEnumerable<KeyValuePair<string, string>> Headers)
{
    public bool IsInOutbox => Author is null;

    public string? PartitionKey => HeaderOf(Buckets.KeyHeader);

    public string? Subject => HeaderOf(Payload.SubjectHeader);

    public string? TypeName => ContentTypes.TypeNameIn(Headers);

    public static WaitingMessage Of(TopicName topic, KeyedWrite write) => new(
        topic, write.Key,
        MessageExpiry.Parse(write.Content.HeaderOf(Payload.DueHeader))?.ToUnixTimeMilliseconds()
            ?? 0,
        write.Dot.Log.Author, write.Content.Data.Length,
        Schedule.MessageHeadersIn(write.Content.Headers));

    /// <summary>Returns null for a row that cancels a message.</summary>
    public static WaitingMessage? Of(OutboxTimer row) => row.DueAt is { } due
        ? new(row.Topic, row.Name, due.ToUnixTimeMilliseconds(), null, row.Bytes, row.Headers)
        : null;

    public bool IsNamed(string text) => Name == text || HeaderOf(Payload.MessageIdHeader) == text;

    private string? HeaderOf(string name) => Headers.FirstOrDefault(h => h.Key == name).Value;
}
