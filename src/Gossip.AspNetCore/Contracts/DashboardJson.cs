using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>JSON serialization of what a view holds; fields that are null are left out.</summary>
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(SortedDictionary<string, bool>))]
[JsonSerializable(typeof(AccessShape))]
[JsonSerializable(typeof(MomentShape))]
[JsonSerializable(typeof(MqttShape))]
[JsonSerializable(typeof(DatabaseShape))]
[JsonSerializable(typeof(OutboxShape))]
[JsonSerializable(typeof(RecurringShape))]
[JsonSerializable(typeof(SelfShape))]
[JsonSerializable(typeof(CarriedTopicShape))]
[JsonSerializable(typeof(RecentEntryShape))]
[JsonSerializable(typeof(LatestStatusShape))]
[JsonSerializable(typeof(TopicNameShape))]
[JsonSerializable(typeof(NodeNameShape))]
[JsonSerializable(typeof(PeerShape))]
[JsonSerializable(typeof(SiteShape))]
[JsonSerializable(typeof(ProblemShape))]
[JsonSerializable(typeof(ActorShape))]
[JsonSerializable(typeof(GroupShape))]
[JsonSerializable(typeof(SubscriptionShape))]
[JsonSerializable(typeof(ReaderShape))]
[JsonSerializable(typeof(MessagePageShape))]
[JsonSerializable(typeof(MessageDetailShape))]
[JsonSerializable(typeof(DeadLetterPageShape))]
[JsonSerializable(typeof(LimitShape))]
[JsonSerializable(typeof(EventShape))]
internal sealed partial class DashboardJson : JsonSerializerContext
{
    public static readonly DashboardJson Shared = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
