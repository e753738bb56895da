using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// JSON serialization of the shapes that the API reads and writes, generated at build time.
/// The types of their fields need no line of their own.
/// </summary>
[JsonSerializable(typeof(ErrorShape))]
[JsonSerializable(typeof(ActorsShape))]
[JsonSerializable(typeof(JoinShape))]
[JsonSerializable(typeof(EndShape))]
[JsonSerializable(typeof(SkippedShape))]
[JsonSerializable(typeof(RotationShape))]
[JsonSerializable(typeof(ErasedShape))]
[JsonSerializable(typeof(Actors.KeyErasure))]
[JsonSerializable(typeof(ClosuresShape))]
[JsonSerializable(typeof(ReceiptsShape))]
[JsonSerializable(typeof(AcksMissingShape))]
[JsonSerializable(typeof(ReplyShape))]
[JsonSerializable(typeof(DelayedPageShape))]
[JsonSerializable(typeof(CancellationShape))]
[JsonSerializable(typeof(MqttClientPageShape))]
[JsonSerializable(typeof(MqttClientDetailsShape))]
[JsonSerializable(typeof(MqttClientResultShape))]
[JsonSerializable(typeof(WithdrawalsShape))]
[JsonSerializable(typeof(WithdrawnPageShape))]
[JsonSerializable(typeof(WithdrawnSettledShape))]
[JsonSerializable(typeof(ClockConfirmedShape))]
[JsonSerializable(typeof(PageShape))]
[JsonSerializable(typeof(StreamShape))]
[JsonSerializable(typeof(TopicChangeShape))]
[JsonSerializable(typeof(KeyShape))]
[JsonSerializable(typeof(KeysShape))]
[JsonSerializable(typeof(LatestPageShape))]
[JsonSerializable(typeof(LatestChangeShape))]
[JsonSerializable(typeof(LatestReceiptShape))]
[JsonSerializable(typeof(LatestReceiptsShape))]
[JsonSerializable(typeof(LatestReadyShape))]
[JsonSerializable(typeof(LatestStatusShape))]
[JsonSerializable(typeof(TopicRemovalShape))]
[JsonSerializable(typeof(RetentionShape))]
[JsonSerializable(typeof(SitesShape))]
[JsonSerializable(typeof(AddSitesShape))]
[JsonSerializable(typeof(SitesAddedShape))]
[JsonSerializable(typeof(RemoveSiteShape))]
[JsonSerializable(typeof(SiteRemovedShape))]
[JsonSerializable(typeof(FleetTakenOverShape))]
[JsonSerializable(typeof(CounterShape))]
[JsonSerializable(typeof(CounterChangeShape))]
[JsonSerializable(typeof(SetShape))]
[JsonSerializable(typeof(SetChangeShape))]
[JsonSerializable(typeof(EntityShape))]
[JsonSerializable(typeof(SubscriptionsShape))]
[JsonSerializable(typeof(SubscriptionRequestShape))]
[JsonSerializable(typeof(GroupsShape))]
[JsonSerializable(typeof(FetchRequestShape))]
[JsonSerializable(typeof(FetchedShape))]
[JsonSerializable(typeof(SettleRequestShape))]
[JsonSerializable(typeof(SettledShape))]
[JsonSerializable(typeof(GroupLeaveShape))]
[JsonSerializable(typeof(GroupResetShape))]
[JsonSerializable(typeof(SentBackShape))]
[JsonSerializable(typeof(DiscardedShape))]
[JsonSerializable(typeof(FailingMessagesShape))]
[JsonSerializable(typeof(DecisionShape))]
[JsonSerializable(typeof(GroupDeletedShape))]
[JsonSerializable(typeof(AttestShape))]
[JsonSerializable(typeof(TrustedShape))]
[JsonSerializable(typeof(TopicsShape))]
[JsonSerializable(typeof(LanesShape))]
[JsonSerializable(typeof(PeersShape))]
[JsonSerializable(typeof(JudgementShape))]
[JsonSerializable(typeof(BlockRequestShape))]
[JsonSerializable(typeof(RemovedShape))]
[JsonSerializable(typeof(ForgottenShape))]
[JsonSerializable(typeof(StatusShape))]
[JsonSerializable(typeof(ActorTreeShape))]
[JsonSerializable(typeof(LimitsShape))]
[JsonSerializable(typeof(SyncRequestShape))]
[JsonSerializable(typeof(SyncsShape))]
[JsonSerializable(typeof(VerifyRequestShape))]
[JsonSerializable(typeof(VerificationShape))]
[JsonSerializable(typeof(StoryShape))]
[JsonSerializable(typeof(SearchShape))]
[JsonSerializable(typeof(TraceShape))]
[JsonSerializable(typeof(CausalityShape))]
[JsonSerializable(typeof(DiagnosisShape))]
[JsonSerializable(typeof(AllMissingShape))]
[JsonSerializable(typeof(MendedShape))]
[JsonSerializable(typeof(FindingsShape))]
[JsonSerializable(typeof(NamesShape))]
[JsonSerializable(typeof(HealthShape))]
[JsonSerializable(typeof(VersionShape))]
[JsonSerializable(typeof(CreateShape))]
[JsonSerializable(typeof(CreatedShape))]
[JsonSerializable(typeof(InviteShape))]
[JsonSerializable(typeof(AppointShape))]
[JsonSerializable(typeof(RevokeShape))]
[JsonSerializable(typeof(CheckpointsShape))]
[JsonSerializable(typeof(AcceptCheckpointsShape))]
[JsonSerializable(typeof(JsonNode))]
internal sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>Nesting limit for JSON that is read; no shape has a fifth of it.</summary>
    private const int DepthMax = 32;

    /// <summary>
    /// Serializer for all shapes. Escapes only what JSON demands, since it is never inside HTML.
    /// </summary>
    public static readonly ApiJson Shared = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = DepthMax,
        AllowDuplicateProperties = false,
    });

    public static JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)Shared.GetTypeInfo(typeof(T))!;

    /// <summary>An enumeration's value as the API writes it: protocol-abuse.</summary>
    public static string NameOf(Enum value) =>
        JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    public static string Text<T>(T shape) => JsonSerializer.Serialize(shape, Of<T>());

    /// <summary>Body of a request. Its length is known, so the node reserves no more.</summary>
    public static ByteArrayContent Content<T>(T shape) =>
        new(JsonSerializer.SerializeToUtf8Bytes(shape, Of<T>()));
}
