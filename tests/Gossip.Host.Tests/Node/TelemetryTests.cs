using System.Collections.Concurrent;
using System.Text;
using Gossip.Host.Contracts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gossip.Host.Tests.Node;

/// <summary>A node sends metrics and traces to a collector that speaks OTLP over gRPC.</summary>
public sealed class TelemetryTests
{
    private const string TraceId = "0af7651916cd43dd8448eb211c80319c";

    [Fact]
    public async Task A_request_and_its_publish_are_in_the_callers_trace()
    {
        var taken = new ConcurrentDictionary<string, byte[]>();
        await using var collector = Collector(taken);
        await collector.StartAsync();
        var config = Path.GetTempFileName();
        await File.WriteAllTextAsync(config, $"gossip.collector = \"{collector.Urls.Single()}\"");
        using (var node = await GossipProcess.StartReadyAsync(
            "seed", "--json", "--memory", "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0",
            "--topic", "news", "--config", config))
        {
            using var client = new HttpClient();
            using var request = new HttpRequestMessage(
                HttpMethod.Post, $"{node.Api}/topics/news/entries")
            {
                Content = new StringContent("hello"),
                Headers = { { "traceparent", $"00-{TraceId}-b7ad6b7169203331-01" } },
            };
            using var published = await client.SendAsync(request);
            published.EnsureSuccessStatusCode();

            // What is left is sent before the process ends.
            Assert.Equal(ExitCode.Done, await node.TerminateAsync());
        }

        File.Delete(config);
        var traces = taken["/opentelemetry.proto.collector.trace.v1.TraceService/Export"];
        Assert.True(Has(traces, Encoding.UTF8.GetBytes("publish news")));
        Assert.True(Has(traces, Convert.FromHexString(TraceId)));
        var metrics = taken["/opentelemetry.proto.collector.metrics.v1.MetricsService/Export"];
        Assert.True(Has(metrics, Encoding.UTF8.GetBytes("gossip.payloads.published")));
    }

    private static WebApplication Collector(ConcurrentDictionary<string, byte[]> taken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0").ConfigureKestrel(kestrel =>
            kestrel.ConfigureEndpointDefaults(all => all.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.Run(async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            var more = body.ToArray();
            taken.AddOrUpdate(context.Request.Path, more, (_, before) => [.. before, .. more]);
            context.Response.ContentType = "application/grpc";
            context.Response.AppendTrailer("grpc-status", "0");
            await context.Response.Body.WriteAsync(new byte[5]); // An empty answer.
        });
        return app;
    }

    private static bool Has(byte[] bytes, byte[] part) => bytes.AsSpan().IndexOf(part) >= 0;
}
