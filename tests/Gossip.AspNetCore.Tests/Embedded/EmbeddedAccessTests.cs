using System.Net;
using Gossip.Tests;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>Checks who may use the API that an application has mapped.</summary>
[Slow]
public sealed class EmbeddedAccessTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Status = "GET /gossip/status";
    private const string Join = "POST /gossip/topics/news/join";
    private const string Refused = "403 loopback-only";
    private const string Foreign = "403 origin-refused";
    private const string Proxied = "X-Forwarded-For: 203.0.113.9";
    private const string Operator = "Authorization: Bearer operator";
    private const string Customer = "Authorization: Bearer customer";

    [Fact]
    public async Task Without_authorization_a_proxy_or_another_host_name_is_refused()
    {
        await using var app = await Application.StartAsync(shared.AddTo, a => a.MapGossip());
        Assert.Equal("200", await app.AskAsync(Status));
        Assert.Equal("200", await app.AskAsync(Status, "Host: localhost:8080"));
        Assert.Equal(Refused, await app.AskAsync($"{Status} HTTP/1.0"));
        Assert.Equal(Refused, await app.AskAsync("GET /gossip/healthz", Proxied));
        string[] headers =
        [
            Proxied, "x-forwarded-proto: https", "Forwarded: for=203.0.113.9", "Via: 1.1 proxy",
            "X-Real-IP: 203.0.113.9", "X-Envoy-Internal: true", "Host: rebound.example",
            "Host: localhost.example",
        ];
        foreach (var header in headers)
        {
            Assert.Equal((header, Refused), (header, await app.AskAsync(Status, header)));
        }
    }

    [Theory]
    [InlineData("203.0.113.9", "127.0.0.1", Refused)]
    [InlineData("127.0.0.1", "203.0.113.1", Refused)]
    [InlineData(null, null, Refused)] // A Unix socket, which is how proxies often connect.
    [InlineData("::ffff:127.0.0.1", "::ffff:127.0.0.1", "200")]
    [InlineData("::1", "::1", "200")]
    public async Task Without_authorization_both_ends_of_the_connection_must_be_loopback(
        string? remote, string? local, string expected)
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            a.Use((context, next) =>
            {
                context.Connection.RemoteIpAddress = Parse(remote);
                context.Connection.LocalIpAddress = Parse(local);

                // As in ASP.NET Core's TestServer, no socket has these addresses.
                context.Connection.LocalPort = 0;
                return next(context);
            });
            a.MapGossip();
        });
        Assert.Equal(expected, await app.AskAsync(Status));

        static IPAddress? Parse(string? text) => text is null ? null : IPAddress.Parse(text);
    }

    [Fact]
    public async Task A_forwarded_loopback_address_is_refused_after_middleware_has_applied_it()
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            a.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.All });
            a.MapGossip();
        });
        Assert.Equal(Refused, await app.AskAsync(Status, "X-Forwarded-For: 127.0.0.1"));
    }

    [Fact]
    public async Task A_policy_decides_for_every_route_and_also_on_loopback()
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            a.MapGossip().RequireAuthorization(Application.Operators);
            a.MapGroup("/admin").RequireAuthorization(Application.Operators).MapGossip("node/");
        });
        foreach (var request in new[]
        {
            Status, Join, "GET /gossip/metrics", "GET /gossip/dashboard/", "GET /gossip/readyz",
            "GET /admin/node/status",
        })
        {
            Assert.Equal("302", await app.AskAsync(request));
            Assert.Equal("403", await app.AskAsync(request, Customer));
            Assert.Equal("200", await app.AskAsync(request, Operator, Proxied, "Host: a.example"));
        }
    }

    [OtherUserFact]
    [Row("G53")]
    public async Task Another_user_of_the_machine_needs_a_policy_that_admits_it()
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            a.MapGossip();
            a.MapGossip("/chosen").RequireAuthorization(Application.Operators);
        });
        using var other = new HttpClient(OtherUser.CreateHandler());
        other.DefaultRequestHeaders.Authorization = new("Bearer", "operator");

        using var refused = await other.GetAsync($"{app.Address}/gossip/status");
        Assert.Equal((403, "loopback-only"), await ApiAnswer.ReadAsync(refused));
        using var admitted = await other.GetAsync($"{app.Address}/chosen/status");
        Assert.Equal(HttpStatusCode.OK, admitted.StatusCode);
    }

    [Fact]
    [Row("G53")]
    public async Task Being_signed_in_is_not_enough_and_the_application_keeps_running()
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            Application.MapSignIn(a);
            a.MapGossip().RequireAuthorization();
            a.MapGroup("/group").RequireAuthorization().MapGossip();
            a.MapGossip("/inline").RequireAuthorization(all => all.RequireAuthenticatedUser());
        });
        foreach (var request in new[]
        {
            Status, Join, "GET /gossip/topics/news/stream", "GET /group/gossip/status",
            "GET /inline/status",
        })
        {
            Assert.Equal("403 authorization-too-broad", await app.AskAsync(request, Customer));
        }

        using var refusal = await app.SendAsync(Status, await app.SignInAsync("customer"));
        Assert.Matches(
            @"RequireAuthorization\(.+operators.+\) on the result of MapGossip",
            await refusal.Content.ReadAsStringAsync());
    }

    [Fact]
    [Row("G53")]
    public async Task Being_signed_in_is_enough_in_Development()
    {
        await using var app = await Application.StartAsync(
            shared.AddTo, a => a.MapGossip().RequireAuthorization(), "Development");
        Assert.Equal("200", await app.AskAsync(Status, Customer, Proxied));
    }

    [Fact]
    [Row("G53")]
    public async Task A_role_a_scheme_or_a_stricter_default_policy_chooses_the_callers()
    {
        await using var app = await Application.StartAsync(shared.AddTo, a =>
        {
            Application.MapSignIn(a);
            a.MapGossip("/role")
                .RequireAuthorization(new AuthorizeAttribute { Roles = "operator" });
            a.MapGossip("/inline").RequireAuthorization(all => all.RequireRole("operator"));
            a.MapGossip("/scheme")
                .RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Cookies" });
        });
        await using var strict = await Application.StartAsync(
            services => shared.AddTo(services.AddAuthorization(all => all.DefaultPolicy =
                new AuthorizationPolicyBuilder().RequireRole("operator").Build())),
            a => a.MapGossip().RequireAuthorization());
        foreach (var (host, request) in new[]
        {
            (app, "GET /role/status"), (app, "GET /inline/status"), (strict, Status),
        })
        {
            Assert.Equal("200", await host.AskAsync(request, Operator, Proxied));
            Assert.Equal("403", await host.AskAsync(request, Customer));
        }

        var cookie = await app.SignInAsync("anybody");
        Assert.Equal("200", await app.AskAsync("GET /scheme/status", cookie, Proxied));
        Assert.Equal("302", await app.AskAsync("GET /scheme/status"));
    }

    [Fact]
    public async Task A_fallback_policy_does_not_make_every_user_an_operator()
    {
        await using var app = await Application.StartAsync(
            services =>
            {
                shared.AddTo(services);
                services.AddAuthorization(all => all.FallbackPolicy = all.DefaultPolicy);
            },
            a => a.MapGossip());
        Assert.Equal(Refused, await app.AskAsync(Status, Customer, Proxied));
        Assert.Equal("302", await app.AskAsync(Status));
        Assert.Equal("200", await app.AskAsync(Status, Customer));
    }

    [Fact]
    public async Task AllowAnonymous_leaves_only_loopback()
    {
        await using var app = await Application.StartAsync(
            shared.AddTo,
            a =>
            {
                a.MapGossip().RequireAuthorization(Application.Operators).AllowAnonymous();
                a.MapGroup("/open").AllowAnonymous().MapGossip("/node").RequireAuthorization();
            });
        Assert.Equal(Refused, await app.AskAsync(Status, Proxied));
        Assert.Equal(Refused, await app.AskAsync("GET /open/node/status", Proxied));
        Assert.Equal("200", await app.AskAsync(Status));
    }

    [Theory]
    [InlineData(false, "500")]
    [InlineData(true, Refused)]
    public async Task A_policy_that_no_middleware_evaluates_admits_nobody(
        bool isCheckSuppressed, string expected)
    {
        await using var app = await Application.StartAsync(
            services => services.AddSingleton(shared.Node).Configure<RouteOptions>(
                routing => routing.SuppressCheckForUnhandledSecurityMetadata = isCheckSuppressed),
            a => a.MapGossip().RequireAuthorization(Application.Operators));
        Assert.Equal(expected, await app.AskAsync(Status, Proxied));
    }

    [Fact]
    public async Task A_policy_still_admits_callers_when_the_check_of_routing_is_suppressed()
    {
        await using var app = await Application.StartAsync(
            services => shared.AddTo(services.Configure<RouteOptions>(
                routing => routing.SuppressCheckForUnhandledSecurityMetadata = true)),
            a => a.MapGossip().RequireAuthorization(Application.Operators));
        Assert.Equal("200", await app.AskAsync(Status, Proxied, Operator));
    }

    [Fact]
    public async Task The_output_cache_does_not_repeat_a_local_answer_to_others()
    {
        await using var app = await Application.StartAsync(
            services => shared.AddTo(
                services.AddOutputCache(cache => cache.AddBasePolicy(all => all.Cache()))),
            a =>
            {
                a.UseOutputCache();
                a.MapGossip();
            });
        Assert.Equal("200", await app.AskAsync(Status));
        Assert.Equal(Refused, await app.AskAsync(Status, Proxied));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pages_of_other_origins_are_refused_with_and_without_a_policy(bool hasPolicy)
    {
        await using var app = await StartWithCookiesAsync(hasPolicy);
        var cookie = await app.SignInAsync("operator");
        string[] foreign =
        [
            "Origin: http://other.example", "Origin: http://127.0.0.1:1", "Origin: null",
            "Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site",
        ];
        foreach (var header in foreign)
        {
            Assert.Equal((header, Foreign), (header, await app.AskAsync(Join, cookie, header)));
            Assert.Equal((header, Foreign), (header, await app.AskAsync(Status, cookie, header)));
        }

        Assert.Equal("200", await app.AskAsync(Join, cookie, $"Origin: {app.Address}"));

        // A proxy has replaced the Host header.
        Assert.Equal("200", await app.AskAsync(
            Join, cookie, "Origin: https://shop.example", "Sec-Fetch-Site: same-origin"));

        // An identity provider redirects back to the dashboard.
        Assert.Equal("200", await app.AskAsync(
            "GET /gossip/dashboard/", cookie, "Sec-Fetch-Site: cross-site"));
    }

    [Fact]
    public async Task An_image_request_with_a_cookie_cannot_open_a_named_subscription()
    {
        const string open = "GET /gossip/topics/news/stream?name=";
        await using var app = await StartWithCookiesAsync(hasPolicy: true);
        var cookie = await app.SignInAsync("operator");
        Assert.Equal(Foreign, await app.AskAsync($"{open}image", cookie, "Accept: image/*"));
        Assert.Equal("200", await app.AskAsync($"{open}page", cookie, "Accept: text/event-stream"));
        Assert.Equal("200", await app.AskAsync($"{open}program", Operator));
        Assert.Equal(
            ["page", "program"],
            (await shared.Node.SubscriptionsAsync(new("news"), default))
                .Select(subscription => subscription.Name).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_image_in_a_page_of_the_application_cannot_open_a_named_subscription(
        bool hasPolicy)
    {
        const string open = "GET /gossip/topics/news/stream?name=avatar";
        await using var app = await StartWithCookiesAsync(hasPolicy);
        string[] image =
        [
            hasPolicy ? await app.SignInAsync("operator") : "Cookie: theme=dark",
            "Sec-Fetch-Site: same-origin", "Accept: image/*",
        ];

        Assert.Equal(Foreign, await app.AskAsync(open, image));
        Assert.Equal(Foreign, await app.AskAsync(open, [.. image, $"Origin: {app.Address}"]));
    }

    private Task<Application> StartWithCookiesAsync(bool hasPolicy) =>
        Application.StartAsync(shared.AddTo, app =>
        {
            Application.MapSignIn(app);
            var gossip = app.MapGossip();
            if (hasPolicy)
            {
                gossip.RequireAuthorization(Application.Operators);
            }
        });
}
