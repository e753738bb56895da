using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Mqtt.Tests;

/// <summary>The current listener uses the data that a release stored in SQLite.</summary>
[Slow]
public sealed class ReleaseMqttTests
{
    [Theory]
    [InlineData("e742d7bf/hub-sqlite")]
    [InlineData("e742d7bf/hub-killed")]
    [InlineData("56e5b473/hub-sqlite")]
    [InlineData("56e5b473/hub-killed")]
    [InlineData("cf43580c/hub-sqlite")]
    [InlineData("cf43580c/hub-killed")]
    [InlineData("7d59997a/hub-sqlite")]
    [InlineData("7d59997a/hub-killed")]
    public async Task Clients_get_their_sessions_retained_messages_and_wills(string archive)
    {
        using var fixture = new HubFixture(archive);

        var lines = await ReleaseMqtt.ContinueAsync(fixture.Hub);

        Assert.Equal(fixture.ReportOf(ReleaseMqtt.Feature), lines);
    }
}
