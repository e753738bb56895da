using System.Text.Json;
using Akka.Hosting;
using Gossip.Actors.Hosting;
using Gossip.Tests;
using Gossip.Tests.Library;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>Checks the API of a node inside an application.</summary>
[Row("G21")]
[Slow]
public sealed class MapGossipTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task The_application_keeps_its_routes_JSON_errors_and_headers()
    {
        var seen = new TaskCompletionSource<string>();
        await using var app = await Application.StartAsync(
            services => shared.AddTo(services.ConfigureHttpJsonOptions(json =>
                json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper)),
            a =>
            {
                a.UseExceptionHandler(errors => errors.Run(c => c.Response.WriteAsync("sorry")));
                a.Use(async (context, next) =>
                {
                    await next(context);
                    seen.TrySetResult($"{context.Request.PathBase}|{context.Request.Path}|"
                        + $"{context.GetEndpoint()}|{context.Request.RouteValues.Count}");
                });
                a.MapGossip();
                a.MapGet("/status", () => new { OpenOrders = 3 });
                a.MapGet("/fail", string () => throw new InvalidOperationException());
                a.MapFallback(() => "fallback");
            });

        Assert.Contains("\"name\":\"news\"", await app.TextAsync("GET /gossip/topics/news"));
        Assert.Equal("|/gossip/topics/news|Gossip|1", await seen.Task);
        Assert.Equal("404 route-unknown", await app.AskAsync("GET /gossip/nothing"));
        Assert.Equal("405 route-unknown", await app.AskAsync("DELETE /gossip/status"));

        using var own = await app.SendAsync("GET /status");
        Assert.Equal("{\"OPEN_ORDERS\":3}", await own.Content.ReadAsStringAsync());
        Assert.Equal(["Date", "Server", "Transfer-Encoding"], own.Headers.Select(h => h.Key));
        Assert.Equal("sorry", await app.TextAsync("GET /fail"));
        Assert.Equal("fallback", await app.TextAsync("GET /topics"));
        Assert.Equal("fallback", await app.TextAsync("GET /gossiping"));
        Assert.Equal(4, app.App.Services.GetRequiredService<EndpointDataSource>().Endpoints.Count);
    }

    [Theory]
    [InlineData("/shop/ops/gossip")]
    [InlineData("/shop/ops/gossip/")]
    [InlineData("/shop/ops/gossip/dashboard")]
    public async Task The_prefix_redirects_to_the_dashboard_also_below_a_path_base(string path)
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            a.UsePathBase("/shop");
            a.MapGossip("/ops/gossip");
        });
        using var response = await app.SendAsync($"GET {path}");
        Assert.Equal(
            $"{app.Address}/shop/ops/gossip/dashboard/",
            $"{new Uri(new(app.Address + path), response.Headers.Location!)}");
    }

    [Fact]
    public async Task With_AddGossip_it_answers_while_the_application_starts_and_stops()
    {
        var gates = new Gates();
        await using var app = new Application(
            services => services.AddHostedService(_ => gates).AddGossip(Application.Options),
            a => a.MapGossip());
        var starting = app.App.StartAsync();
        await gates.Listening.Task.WaitAsync(Application.Deadline);
        Assert.Equal("200", await app.AskAsync("GET /gossip/healthz"));
        Assert.Contains("starting", await app.TextAsync("GET /gossip/readyz"));
        Assert.Equal("503 not-started", await app.AskAsync("GET /gossip/status"));
        Assert.Equal("403 loopback-only", await app.AskAsync("GET /gossip/healthz", "Via: 1.1 a"));

        gates.Start.SetResult();
        await starting;
        Assert.Equal("200", await app.AskAsync("GET /gossip/readyz"));
        Assert.Contains("\ngossip_ready 1\n", await app.TextAsync("GET /gossip/metrics"));
        using var stream = await app.SendAsync("GET /gossip/events");

        // An open stream would delay the server's shutdown until its timeout.
        app.App.Lifetime.StopApplication();
        await stream.Content.ReadAsStringAsync().WaitAsync(Application.Deadline);
        Assert.Contains("stopping", await app.TextAsync("GET /gossip/readyz"));
        Assert.Equal("503 stopped", await app.AskAsync("POST /gossip/topics/news/entries"));
    }

    [Fact]
    public async Task An_actor_system_without_a_node_is_reported()
    {
        await using var app = await Application.StartAsync(
            services => services.AddAkka("shop", akka => akka
                .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())),
            a => a.MapGossip());
        Assert.Equal("500 system-unfit", await app.AskAsync("GET /gossip/status"));
    }

    [Fact]
    public void Mapping_fails_without_a_node_or_without_a_prefix()
    {
        Assert.Contains("AddGossip", Assert.Throws<InvalidOperationException>(
            () => new Application(_ => { }, a => a.MapGossip())).Message);
        Assert.Throws<ArgumentException>(
            "prefix", () => new Application(shared.AddTo, a => a.MapGossip("/")));
    }

    /// <summary>If a change is intended, GOSSIP_APPROVE=1 rewrites the approved file.</summary>
    [Fact]
    public void The_public_surface_is_the_approved_one()
    {
        var surface = PublicSurface.Of(typeof(GossipEndpointRouteBuilderExtensions).Assembly);
        var file = "tests/Gossip.AspNetCore.Tests/Gossip.AspNetCore.api.txt";

        Assert.Equal(ApprovedFile.ReadOrApprove(file, surface), surface);
    }

    /// <summary>Holds the application's start after its server has begun to listen.</summary>
    private sealed class Gates : IHostedLifecycleService
    {
        public TaskCompletionSource Listening { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Start { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartedAsync(CancellationToken cancellationToken)
        {
            Listening.SetResult();
            return Start.Task;
        }

        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
