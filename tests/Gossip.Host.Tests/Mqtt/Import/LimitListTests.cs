using System.Globalization;
using System.Reflection;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Host.Import;
using Gossip.Mqtt;
using Gossip.Mqtt.Hosting;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>
/// Keeps the limits under "What differs" complete. Each new setting or constant that limits
/// something must be on that page, or be listed here with the reason why no device notices it.
/// </summary>
[Row("G37")]
[Slow]
public sealed class LimitListTests
{
    private static readonly string[] Rows =
    [
        .. SourceTree.Read("docs/mosquitto.md").Split("## What differs")[1].Split('\n')
            .Where(line => line.StartsWith('|')),
    ];

    /// <summary>The limits that are lower than Mosquitto's, with the start of their rows.</summary>
    private static readonly Dictionary<string, string> Lower = new()
    {
        ["MqttOptions.MaxConnections"] = "Connections",
        ["MqttOptions.MaxNameBytes"] = "A name",
        ["MqttOptions.MaxPayloadBytes"] = "A payload",
        ["MqttOptions.MaxSubscriptions"] = "Subscriptions",
        ["MqttOptions.MaxSharedSubscriptions"] = "Shared subscriptions",
        ["SharedQuota.ReserveMax"] = "Shared subscriptions",
        ["MqttOptions.MaxQueueBytes"] = "The queue of an absent",
        ["MqttOptions.MaxAllQueuesBytes"] = "The queue of an absent",
        ["MqttOptions.MaxRecordBytes"] = "All retained",
        ["MqttOptions.MaxStalledBytes"] = "Messages for all clients",
        ["MqttNames.KeyBytesMax"] = "A name",
        ["ConnectionTerms.ClientIdBytesMax"] = "A client id",
        ["Admission.UserNameLengthMax"] = "A user name",
        ["PacketReader.ConnectBytesMax"] = "A CONNECT",
        ["ClientConnection.PacketLimitMin"] = "A SUBSCRIBE",
        ["PendingConnections.CountMax"] = "Clients that are connecting",
        ["PacketSender.ReplyBytesMax"] = "Answers",
        ["MessageQueue.CountMax"] = "The queue of a slow",
        ["MessageQueue.BytesMax"] = "The queue of a slow",
        ["ExchangeStore.BytesMax"] = "Unfinished exchanges",
        ["PresentedCertificates.IntermediatesMax"] = "A client's certificates",
        ["CertificateStrength.RsaBitsMin"] = "A client's certificates",
        ["PasswordHash.IterationsMax"] = "A password hash",
        ["PasswordHash.Argon2KibMax"] = "A password hash",
        ["PasswordHash.Argon2PassesMax"] = "A password hash",
        ["PasswordHash.Argon2LanesMax"] = "A password hash",
    };

    private static readonly (string Reason, string Names)[] Unnoticed =
    [
        ("Mosquitto's default is lower.",
            "OutboundWindow.CountMax PublishRules.ReceiveMaximum PublishRules.AliasesMax"),
        ("It follows from the limit on payloads.", "MqttOptions.MaxPacketBytes"),
        ("Mosquitto lacks the feature.",
            "OpenRequests.TotalMax OpenRequests.PerConnectionMax OpenRequests.SharedMax "
            + "ClientList.NamedUsersMax ClientView.MissedHeartbeatsMax "
            + "ClientDetails.ExcerptBytesMax LateArrivals.ReturnsMax SharedGapStore.KeysMax "
            + "SessionFork.RemovedCharactersMax BridgeReplay.NameCharsMax Session.SentNamesMax "
            + "CorrectionQueue.NameCharsMax"),
        ("More waits for the next batch.",
            "PassReader.MessagesMax LiveReader.BatchMax CatchUpScheduler.PassesMax "
            + "QueueSaver.TrafficMin SocketConnection.BufferBytesMax OutboundWindow.BytesMax "
            + "SocketConnection.ReceiveBytesMin HandoverChannel.BatchMax "
            + "PublishBatcher.BatchBytesMax PacketInput.LookAheadBytesMax "
            + "PacketSender.WriteBytesMax ConnectionUpkeep.SavesMax "
            + "ConnectionUpkeep.DetailsBytesMax UndatedSessions.SavesMax"),
        ("It only decides how something is stored.",
            "MqttNames.SubjectBytesMax SubscriptionList.UnindexedMax FilterTree`1.DepthMax "
            + "MessageQueue.IdleCapacityMax ChangedFilters.AmendedBytesMin RecordRoom.ReserveMax "
            + "ExchangeStore.CopyBytesMax SubscriptionSections.StartsMax"),
        ("It is the range of a field.",
            "PacketReader.FixedHeaderBytesMax SubscriptionSections.MillisecondsMax "
            + "SessionRecord.WritesGapMax SessionRecord.MillisecondsMax "
            + "SessionRecordFormat.DurationMax SessionRecordFormat.TicksMax"),
    ];

    [Fact]
    public void Every_limit_of_the_listener_is_on_the_page_or_cannot_be_noticed()
    {
        var limits = FindLimits();
        var classified = Lower.Keys.Concat(Unnoticed.SelectMany(group => group.Names.Split(' ')));

        Assert.Empty(limits.Keys.Except(classified));
        Assert.Empty(classified.Except(limits.Keys));
        Assert.All(Lower, limit => AssertStated(limit.Value, limits[limit.Key]));
        AssertStated("A payload", new MqttOptions().MaxPayloadBytes);
        AssertStated("Shared subscriptions", LimitMapping.SharedSubscriptionsMax);
        AssertStated("Each file", FileSet.Of("").BytesMax);
    }

    [Fact]
    public void Every_setting_that_limits_a_client_is_on_the_page()
    {
        string[] others = ["keep-alive-max", "node-timeout", "handover-timeout", "start-timeout"];
        var limiting = ListenerKeys.All.Select(setting => setting.Key.Name)
            .Where(name => name.Split('-') is [.., "max" or "timeout"] or ["keep", ..]);

        Assert.All(limiting.Except(others), name =>
            Assert.Contains($"`mqtt.{name}`", string.Concat(Rows), StringComparison.Ordinal));
    }

    private static void AssertStated(string rowStart, long value)
    {
        var row =
            Assert.Single(Rows, line => line.StartsWith($"| {rowStart}", StringComparison.Ordinal));
        var number = value.ToString("N0", CultureInfo.InvariantCulture);
        Assert.Matches($@" ({number}|{value / 1024.0} KiB|{value / 1048576.0} MiB)\b", row);
    }

    private static Dictionary<string, long> FindLimits()
    {
        const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic;
        var constants =
            from type in typeof(MqttOptions).Assembly.GetTypes()
            from constant in type.GetFields(Any | BindingFlags.Static)
            where constant.IsLiteral && !type.IsEnum
            select (Name: $"{type.Name}.{constant.Name}", Value: constant.GetRawConstantValue());
        var options =
            from option in typeof(MqttOptions).GetProperties(Any | BindingFlags.Instance)
            select (Name: $"MqttOptions.{option.Name}", Value: option.GetValue(new MqttOptions()));
        return constants.Concat(options)
            .Where(limit => limit.Value is int or long or uint or ushort)
            .Where(limit => limit.Name.Contains("Max", StringComparison.Ordinal)
                || limit.Name.EndsWith("Min", StringComparison.Ordinal))
            .ToDictionary(
                limit => limit.Name,
                limit => Convert.ToInt64(limit.Value, CultureInfo.InvariantCulture));
    }
}
