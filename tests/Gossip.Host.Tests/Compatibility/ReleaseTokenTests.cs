using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>The current build reads the token file that the command of a release wrote.</summary>
public sealed class ReleaseTokenTests
{
    [Theory]
    [InlineData("e742d7bf/tokens")]
    [InlineData("56e5b473/tokens")]
    [InlineData("cf43580c/tokens")]
    public void A_token_keeps_its_scopes_topics_and_MQTT_filters(string name)
    {
        using var archive = new ReleaseArchive(name);

        var token = Assert.Single(new TokenFile(archive.FileOf("api.tokens")).Read());

        Assert.Equal("device", token.Name);
        Assert.Equal(Scope.Read | Scope.Mqtt, token.Scopes);
        Assert.Equal(["news"], token.Topics);
        Assert.NotNull(token.Mqtt);
        Assert.Equal(["sensors/{name}/#"], token.Mqtt.Publish);
        Assert.Equal(["Hall 2,a/+"], token.Mqtt.Subscribe);
        Assert.Equal(["sensors/+/secret"], token.Mqtt.DenyPublish);
        Assert.Equal(["100%/#"], token.Mqtt.DenySubscribe);
    }
}
