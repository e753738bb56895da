using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.Actors.Protocol;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.FusionCache;

/// <summary>One message of the topic. A batch without notifications is a heartbeat.</summary>
/// <param name="Channel">FusionCache's name for the caches that belong together.</param>
/// <param name="Sender">Identifies one cache in one run of its process.</param>
/// <param name="Before">How many notifications the sender had before this batch.</param>
/// <param name="IsLeaving">Whether the sender is shutting down, so that silence is expected.
/// </param>
/// <param name="Notifications">The changes, in their order.</param>
internal sealed record NotificationBatch(
    string Channel, string Sender, long Before, bool IsLeaving,
    IReadOnlyList<Notification> Notifications)
{
    /// <summary>All caches share it. Its prefix restricts it to cluster members.</summary>
    public const string Topic = TopicName.ClusterPrefix + "fusioncache";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>Counts the processes that have run a cache on the sender's node; 0 if unknown.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Run { get; init; }

    /// <summary>
    /// The ticks since the cache was created; null in stored batches from before there were
    /// welcomes, whose senders neither expect nor send one.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Age { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Welcome? Welcome { get; init; }

    /// <summary>Returns null if the bytes are not a batch.</summary>
    public static NotificationBatch? TryParse(ReadOnlySpan<byte> json)
    {
        try
        {
            var batch = JsonSerializer.Deserialize<NotificationBatch>(json, Json);
            var isValid = batch is not null && batch.Notifications.All(IsValid)
                && (batch.Welcome?.Senders ?? []).All(HasValidChanges);
            return isValid ? batch : null;
        }
        catch (JsonException)
        {
            return null;
        }

        static bool IsValid(Notification? notification) =>
            notification?.ToMessage().IsValid() == true;

        static bool HasValidChanges(SenderSummary? sender) =>
            sender?.Recent.All(recent => IsValid(recent?.Change)) == true;
    }

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, Json);
}

/// <summary>A change of one entry.</summary>
/// <param name="Action">What has happened to the entry.</param>
/// <param name="Key">The key, with the cache's prefix.</param>
/// <param name="Timestamp">The time of the change, in ticks of the sender's clock.</param>
internal sealed record Notification(BackplaneMessageAction Action, string Key, long Timestamp)
{
    /// <summary>The bytes that JSON needs for a character that it escapes.</summary>
    private const int EscapeBytes = 6;

    /// <summary>The most bytes that JSON needs for a notification without its key.</summary>
    private const int FieldBytesMax = 64;

    /// <summary>Returns an upper bound for the size of this notification in JSON.</summary>
    public long EstimateBytes() => FieldBytesMax + Key.Sum(character =>
        char.IsAscii(character) && !JavaScriptEncoder.Default.WillEncode(character)
            ? 1L
            : EscapeBytes);

    /// <summary>FusionCache only checks that the source is not the receiving cache.</summary>
    public BackplaneMessage ToMessage() =>
        new(Timestamp) { SourceId = NotificationBatch.Topic, Action = Action, CacheKey = Key };
}
