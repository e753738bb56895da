using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Contracts;

/// <summary>JSON serialization of the shapes that only commands write.</summary>
[JsonSerializable(typeof(ReadyShape))]
[JsonSerializable(typeof(PublishSummary))]
[JsonSerializable(typeof(WorkResultShape))]
[JsonSerializable(typeof(DemoReport))]
[JsonSerializable(typeof(ConfigShape))]
[JsonSerializable(typeof(ImportShape))]
[JsonSerializable(typeof(TokensShape))]
[JsonSerializable(typeof(StoreFileShape))]
[JsonSerializable(typeof(StoreStatsShape))]
[JsonSerializable(typeof(Gossip.Actors.Api.Maintenance.StoreCheck))]
[JsonSerializable(typeof(Gossip.Actors.Api.Maintenance.StoreRepair))]
[JsonSerializable(typeof(EntityDiffShape))]
[JsonSerializable(typeof(RetainedCopyShape))]
internal sealed partial class CommandJson : JsonSerializerContext
{
    public static readonly CommandJson Shared =
        new(new JsonSerializerOptions(ApiJson.Shared.Options) { TypeInfoResolver = null });

    public static string Text<T>(T shape) =>
        JsonSerializer.Serialize(shape, (JsonTypeInfo<T>)Shared.GetTypeInfo(typeof(T))!);
}
