using System.Net;
using System.Text;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>The formats of the files, the query of an address and the queue for hashes.</summary>
[Slow]
public sealed class AccessRuleTests
{
    /// <summary>
    /// The first two are from mosquitto_passwd 2.0, and the third is from the reference library of
    /// Argon2 with the costs and lengths of Mosquitto 2.1.
    /// </summary>
    [Theory]
    [InlineData("$6$Ut6FCrrXohgceTQx$SxLHXA9+WMbVfrzCpbmwsXQ9qZbvPo65llzJPpAiQO/5PBqgA9f8HiVh9FDp2b"
        + "vDneaoSfjcV1C1MSLQ/twssQ==")]
    [InlineData("$7$101$fDfFKvOiecoUB2SA$p6gR8BlXtQ+w9Fhh7Aqn7ExFHLFUM08Hd/KuEEKu4Z20QNnp4zc5AJ5unr"
        + "GHQp4xlOtlGPcj6Ad5AMnDBZQeqQ==")]
    [InlineData("$argon2id$v=19$m=47104,t=1,p=1$gYpbEGgI2YOd9z7UO2ojdn/GFUAuXHJAsygMX2NaiHQS9cYhK0C"
        + "P7iFWLsF25GxXAvW6THUMPdK3H6V86ujclg$ALHnmAp8CfJ7TQANkdIUE32fL/ZOrnk0eBcJRWfkLqWsv4VCCGWA"
        + "LG8NNLlxTocQJA64YOyF5RNiI0JYBNDBbA")]
    public void Each_format_accepts_only_its_password(string text)
    {
        byte[] right = [.. "secret"u8], wrong = [.. "Secret"u8];
        var file = PasswordFile.Parse(Content($"\uFEFF# Users\r\n\r\nJörg M : {text} \r\n"));
        var hash = file.Find("Jörg M")!;

        Assert.False(hash.Verify(wrong));
        Assert.False(hash.TryAcceptAtOnce(right) || hash.TryAcceptAtOnce(wrong));
        Assert.True(hash.Verify(right));
        Assert.True(hash.TryAcceptAtOnce(right));
        Assert.False(hash.TryAcceptAtOnce(wrong));
    }

    [Theory]
    [InlineData("secret", "must be USER:HASH")]
    [InlineData(":secret", "must be USER:HASH")]
    [InlineData("ann:secret", "mosquitto_passwd -U")]
    [InlineData("ann:", "mosquitto_passwd -U")]
    [InlineData("ann:$6$secretAA$secretAA", "incomplete or damaged")]
    [InlineData("ann:$7$101$secret", "incomplete or damaged")]
    [InlineData("ann:$7$0$secretAA$secretAA", "from 1 to")]
    [InlineData("ann:$argon2id$v=19$m=999999,t=1,p=1$secretAA$secretAAsecretAAsecretAA", "262144")]
    public void A_bad_password_line_is_named_but_not_quoted(string line, string mistake)
    {
        var error = Assert.Throws<AccessFileException>(
            () => PasswordFile.Parse(Content($"# Users\r\n\r\n{line}\r\n")));

        Assert.Matches($"^file, line 3: .*{mistake}", error.Message);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user", "name is missing")]
    [InlineData("topic", "missing or invalid")]
    [InlineData("pattern read a#", "missing or invalid")]
    [InlineData("topic Hall 2/#", "contains a space")]
    [InlineData("topics a", "must begin with")]
    public void A_bad_ACL_line_is_named(string line, string mistake) => Assert.Matches(
        $"^file, line 3: .*{mistake}",
        Assert.Throws<AccessFileException>(
            () => AclFile.Parse(Content($"\uFEFFtopic a\r\n# Rights\r\n{line}\r\n"))).Message);

    [Theory]
    [InlineData("topic in/#\ntopic out/#", null)]
    [InlineData("topic read in/a\npattern write out/%c", null)]
    [InlineData("topic in/#\ntopic read out/#", "the right to publish under 'out/id'")]
    [InlineData("topic #\ntopic deny in/#", "the right to its subscription 'in/+'")]
    public void Only_the_loss_of_a_right_in_use_counts(string after, string? loss)
    {
        var used = new RightsInUse(["out/id", "never"], ["in/+", "never/#"]);
        var before = RightsOf("topic in/#\ntopic out/#\ntopic unused");

        Assert.Equal(loss, RightsOf(after).FindLossSince(before, used));
        Assert.Equal("all of its rights", RightsOf("").FindLossSince(before, new([], [])));

        static ClientAcl RightsOf(string text) => AclFile.Parse(Content(text)).RightsOf(null, "id");
    }

    [Theory]
    [InlineData("#", "$SYS/#", false)]
    [InlineData("$SYS/#", "#", false)]
    [InlineData("$SYS/#", "$SYS/+/uptime", true)]
    public void A_leading_wildcard_has_no_name_in_common_with_a_dollar_sign(
        string rule, string filter, bool overlaps) => Assert.Equal(
        overlaps,
        AclFile.Parse(Content($"topic {rule}")).RightsOf(null, "").Subscribe.AllowsSomeOf(filter));

    [Theory]
    [InlineData("mqtts://0.0.0.0:1?acl-file=/a%20b/c%26d/&client-certificate=name", true)]
    [InlineData("ws://[::1]:1?password-file=&allow-anonymous=false", true)]
    [InlineData("mqtt://0.0.0.0:1?acl=a", false)]
    [InlineData("mqtt://0.0.0.0:1?acl-file", false)]
    [InlineData("mqtt://0.0.0.0:1?acl-file=a&acl-file=b", false)]
    [InlineData("mqtt://0.0.0.0:1?allow-anonymous=maybe", false)]
    [InlineData("mqtts://0.0.0.0:1?client-certificate=2", false)]
    public void A_query_is_kept_or_refused(string text, bool isValid) =>
        Assert.Equal(isValid ? text : null, ListenAddress.TryParse(text)?.ToString());

    [Fact]
    public async Task An_address_that_fills_the_queue_neither_locks_out_nor_delays_another()
    {
        IPEndPoint flooder = IPEndPoint.Parse("192.0.2.1:1"), other = new(IPAddress.Loopback, 1);
        var queue = new HashQueue(threadsMax: 1, waitingMax: 4);
        using var release = new SemaphoreSlim(0);
        var isOnPool = new TaskCompletionSource<bool>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        _ = queue.RunAsync(At(flooder), Block, default);
        Assert.False(await isOnPool.Task);
        List<string> order = [];

        var flood = Enumerable.Range(0, 5).Select(i => RunAsync(flooder, $"{i}")).ToArray();
        var honest = RunAsync(other, "honest");
        release.Release();

        await Task.WhenAll([honest, .. flood[..3]]);
        Assert.Equal(["0", "honest", "1", "2"], order);
        await Assert.ThrowsAsync<MqttRefusalException>(() => flood[3]);
        await Assert.ThrowsAsync<MqttRefusalException>(() => flood[4]);

        bool Block()
        {
            isOnPool.SetResult(Thread.CurrentThread.IsThreadPoolThread);
            return release.Wait(Brokers.Patience);
        }

        Task<bool> RunAsync(IPEndPoint client, string name) => queue.RunAsync(At(client), () =>
        {
            order.Add(name);
            return true;
        }, default);
    }

    private static MqttCredentials At(IPEndPoint address) =>
        new("id", "ann", default) { RemoteEndPoint = address };

    private static FileContent Content(string text) => new("file", Encoding.UTF8.GetBytes(text));
}
