namespace Gossip.Host.Tests.Api;

public sealed class StreamHeaderTests
{
    [Theory]
    [InlineData("/topics/news/stream")]
    [InlineData("/events")]
    public async Task A_stream_forbids_proxies_to_store_or_compress_it(string path)
    {
        await using var rig = await ApiRig.StartAsync(new());

        using var response =
            await rig.Client().GetAsync(path, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        Assert.True(response.Headers.CacheControl is { NoStore: true, NoTransform: true });
    }
}
