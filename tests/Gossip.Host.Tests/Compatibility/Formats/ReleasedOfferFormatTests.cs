using System.Reflection;
using System.Text.Json;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins the header with which an MQTT listener offers a shared message to another.
/// </summary>
public sealed class ReleasedOfferFormatTests() : ReleasedFormat("mqtt-offers")
{
    private static readonly Type Offer =
        typeof(SharedRelay).GetNestedType("Offer", BindingFlags.NonPublic)!;

    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var headers = new Dictionary<string, string> { ["mqtt-qos"] = "1" };
        var message = new Publication("jobs/1", default, headers)
        {
            IsRetained = true,
            ExpiresAt = new DateTimeOffset(2040, 1, 2, 3, 4, 5, TimeSpan.Zero),
        };
        var offer = Offer.GetMethod("Of")!.Invoke(null, ["$share/crew/jobs/#", "id", message]);
        var whole = Write(offer) with { Name = "with the payload" };
        Offer.GetProperty("IsByReference")!.SetValue(offer, true);
        return Task.FromResult<RecordedMessage[]>(
            [whole, Write(offer) with { Name = "by reference" }]);
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded) =>
        Task.FromResult(Write(JsonSerializer.Deserialize(recorded.Text!, Offer)));

    private static RecordedMessage Write(object? offer) =>
        new() { Text = JsonSerializer.Serialize(offer, Offer) };
}
