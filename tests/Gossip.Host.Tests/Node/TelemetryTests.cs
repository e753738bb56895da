using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;

namespace Gossip.Host.Tests.Node;

/// <summary>A node sends metrics and traces to a collector that speaks OTLP over gRPC.</summary>
[Slow]
public sealed class TelemetryTests
{
    private const string TraceId = "0af7651916cd43dd8448eb211c80319c";
    private const string Unsampled = "4bf92f3577b34da6a3ce929d0e0e4736";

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
            client.DefaultRequestHeaders.Add("traceparent", $"00-{Unsampled}-b7ad6b7169203331-00");
            using var body = new StringContent("quiet");
            using var quiet = await client.PostAsync($"{node.Api}/topics/news/entries", body);
            Assert.Matches(
                $"00-{Unsampled}-[0-9a-f]{{16}}-00",
                await client.GetStringAsync($"{node.Api}/topics/news/entries"));

            // What is left is sent before the process ends.
            Assert.Equal(ExitCode.Done, await node.TerminateAsync());
        }

        File.Delete(config);
        var traces = taken["/opentelemetry.proto.collector.trace.v1.TraceService/Export"];
        Assert.True(Has(traces, Encoding.UTF8.GetBytes("publish news")));
        Assert.True(Has(traces, Convert.FromHexString(TraceId)));
        Assert.False(Has(traces, Convert.FromHexString(Unsampled)));
        Assert.True(Has(traces, "POST /topics/{name}/entries"u8.ToArray()));
        Assert.True(Has(traces, "http.route"u8.ToArray()));
        Assert.True(Has(traces, "http.response.status_code"u8.ToArray()));
        var metrics = taken["/opentelemetry.proto.collector.metrics.v1.MetricsService/Export"];
        Assert.True(Has(metrics, Encoding.UTF8.GetBytes("gossip.payloads.published")));
    }

    [Theory]
    [InlineData("http://c.test:4318", "http://c.test:4318/v1/metrics")]
    [InlineData("https://c.test/otlp/", "https://c.test/otlp/v1/metrics")]
    [InlineData("http://c.test:4318/v1/traces", "http://c.test:4318/v1/metrics")]
    public void Over_HTTP_the_address_gets_the_path_of_the_signal(string setting, string expected)
    {
        var exporter = new OtlpExporterOptions { Protocol = OtlpExportProtocol.HttpProtobuf };
        TelemetryExport.Aim(exporter, new(setting), "/v1/metrics");
        Assert.Equal(expected, exporter.Endpoint.AbsoluteUri);
    }

    [Fact]
    public async Task A_collector_that_refuses_exports_is_logged_once()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var collector = builder.Build();
        await collector.StartAsync();
        var warnings = new LoggedWarnings();
        using var listener = new ExportFailureListener(warnings, TimeProvider.System);
        using var meter = new Meter(nameof(A_collector_that_refuses_exports_is_logged_once));
        meter.CreateObservableGauge("one", () => 1);
        using var metrics = Sdk.CreateMeterProviderBuilder()
            .AddMeter(meter.Name)
            .AddOtlpExporter(exporter =>
            {
                exporter.Protocol = OtlpExportProtocol.HttpProtobuf;
                exporter.TimeoutMilliseconds = (int)GossipProcess.Deadline.TotalMilliseconds;
                TelemetryExport.Aim(exporter, new(collector.Urls.Single()), "/v1/metrics");
            })
            .Build();

        metrics.ForceFlush();
        metrics.ForceFlush();

        var warning = Assert.Single(warnings.With("collector"));
        Assert.Contains("/v1/metrics", warning, StringComparison.Ordinal);
        Assert.Contains("404", warning, StringComparison.Ordinal);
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
