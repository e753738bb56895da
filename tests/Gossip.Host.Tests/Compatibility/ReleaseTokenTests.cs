using System.Security.Cryptography;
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
    [InlineData("7d59997a/tokens")]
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

    /// <summary>These are the lines of 0.1.0 and 0.2.0, which had no MQTT filters.</summary>
    [Fact]
    public async Task A_token_without_MQTT_filters_keeps_its_scopes_and_its_hash()
    {
        using var archive = new ReleaseArchive("e742d7bf/tokens");
        var file = archive.FileOf("api.tokens");
        var hash = Convert.ToHexStringLower(SHA256.HashData("gossip_old"u8));
        await File.WriteAllLinesAsync(
            file,
            [
                "# Who may use the API: name scope[,scope] sha256-of-the-token. "
                    + "See: gossip token --help",
                $"old read {hash}",
            ]);

        var token = Assert.Single(new TokenFile(file).Read());

        Assert.Equal(("old", Scope.Read), (token.Name, token.Scopes));
        Assert.Equal(AccessToken.HashOf("gossip_old"), token.Hash);
    }
}
