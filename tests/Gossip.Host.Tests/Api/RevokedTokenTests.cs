using System.Net;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Api;
using Gossip.Host.Server;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>What happens to the open streams of a token that loses its access.</summary>
[Slow]
public sealed class RevokedTokenTests : IDisposable
{
    private const string Secret = "after the revocation";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Open_streams_send_nothing_new_and_end_with_an_error(bool isNarrowed)
    {
        var (path, tokens) = ApiRig.Tokens(_folder);
        await using var rig = await ApiRig.StartAsync(new() { Tokens = path });
        var client = rig.Client(tokens["read"]);
        string[] routes =
        [
            "/topics/news/stream", "/topics/news/stream?name=mail", "/topics/news/watch/k",
            "/events",
        ];
        var streams = await Task.WhenAll(routes.Select(route => client.GetStreamAsync(route)));
        var file = new TokenFile(path);
        var token = file.Read().Single(known => known.Name == "read");

        file.Discard([token.Name]);
        if (isNarrowed)
        {
            file.Add(token with { Topics = ["other"] });
        }

        await Cluster.UntilAsync(
            async () =>
            {
                using var response = await client.GetAsync("/topics/news");
                return response.StatusCode
                    == (isNarrowed ? HttpStatusCode.Forbidden : HttpStatusCode.Unauthorized);
            },
            () => "The node has not read the token file again.");
        using var value = new StringContent(Secret);
        using var put = await rig.Client(tokens["publish"]).PutAsync("/topics/news/keys/k", value);
        put.EnsureSuccessStatusCode();

        foreach (var stream in streams)
        {
            await ExpectEndAsync(stream);
        }
    }

    [Fact]
    public async Task A_silent_stream_ends_too_and_frees_its_subscription()
    {
        var (path, tokens) = ApiRig.Tokens(_folder);
        await using var rig =
            await ApiRig.StartAsync(new() { Tokens = path }, apiTime: new QuickKeepAlive());
        var stream =
            await rig.Client(tokens["read"]).GetStreamAsync("/topics/news/stream?name=mail");

        new TokenFile(path).Remove("read");

        await ExpectEndAsync(stream);
        var subscription = await rig.Node.SubscriptionsAsync(new TopicName("news"), default);
        Assert.All(subscription, status => Assert.Null(status.Reader));
    }

    private static async Task ExpectEndAsync(Stream stream)
    {
        using var reader = new StreamReader(stream);
        var text = await reader.ReadToEndAsync().WaitAsync(GossipProcess.Deadline);

        Assert.DoesNotContain(Secret, text, StringComparison.Ordinal);
        Assert.Contains(
            "event: error\ndata: {\"error\":\"token-unknown\"", text, StringComparison.Ordinal);
    }

    private sealed class QuickKeepAlive : TimeProvider
    {
        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(
                callback, state,
                dueTime == ServerSentEventWriter.KeepAlive ? dueTime / 100 : dueTime, period);
    }
}
