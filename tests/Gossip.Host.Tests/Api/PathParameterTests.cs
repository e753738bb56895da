using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Api;

/// <summary>Checks that a name or key in a path does not lead to another route.</summary>
[Slow]
public sealed class PathParameterTests : IAsyncLifetime
{
    private const string Prefix = "/ops/gossip";
    private const string RouteHeader = "Matched-Route";

    private static readonly string[] Encoded =
    [
        "", ".", "..", "%2E", "%2e%2E", ".%2E", "%252E%252E", "%2F", "..%2F", "a%2F..%2F..",
        "..%5C", "..%3F", "..%20", "..;",
    ];

    private ApiRig _rig = null!;
    private Application _app = null!;
    private HttpClient _http = null!;

    private IEnumerable<(string Method, string Pattern)> Routes =>
        from route in _rig.Server.Endpoints.OfType<RouteEndpoint>()
        from method in route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods
        select (method, route.RoutePattern.RawText!);

    public async Task InitializeAsync()
    {
        _rig = await ApiRig.StartAsync(new());
        _http = _rig.Client();
        _app = await Application.StartAsync(services => services.AddSingleton(_rig.Node), app =>
        {
            app.Use(NameRouteInResponse);
            app.MapGossip(Prefix);
        });
    }

    public async Task DisposeAsync()
    {
        await _app.DisposeAsync();
        await _rig.DisposeAsync();
    }

    [Fact]
    public async Task No_text_that_arrives_unchanged_reaches_another_route()
    {
        string[] texts = [.. Encoded.Except([""]), "a/../..", "../../other"];

        Assert.Empty(await FindDetoursAsync(Routes, texts, clientResolves: false));
    }

    /// <summary>
    /// The two exceptions arrive exactly as a request for all dead letters does. Their parameter is
    /// an id that a node has made. A new route must not add to them.
    /// </summary>
    [Fact]
    public async Task No_name_or_key_that_a_client_resolves_makes_another_change()
    {
        const string Group = "/topics/{name}/groups/{group}";
        var changes = Routes.Where(route => route.Method != "GET");

        Assert.Equal(
            [
                $"POST {Group}/dead-letters/{{message}}/discard -> {Group}/discard",
                $"POST {Group}/dead-letters/{{message}}/retry -> {Group}/retry",
            ],
            await FindDetoursAsync(changes, Encoded, clientResolves: true));
    }

    [Fact]
    public async Task A_key_of_two_dots_deletes_no_topic_and_other_spellings_work()
    {
        foreach (var root in new[] { _rig.Server.Address, _app.Address + Prefix })
        {
            Assert.Equal((200, ""), await AskAsync("POST", $"{root}/topics/t/join/"));
            foreach (var key in new[] { "..", "%2E%2E", "a/../.." })
            {
                var url = $"{root}/topics/t/delayed/{key}";
                Assert.Equal((400, "path-invalid"), await AskAsync("DELETE", url));
                Assert.Equal(
                    (400, "path-invalid"), await AskAsync("DELETE", url, clientResolves: true));
            }

            Assert.Equal((200, ""), await AskAsync("GET", $"{root}/./topics/t/"));
            Assert.Equal((400, "query-invalid"), await AskAsync("DELETE", $"{root}/topics/t"));
            Assert.Equal((200, ""), await AskAsync("DELETE", $"{root}/topics/t?all=true"));
        }
    }

    [Fact]
    public async Task An_encoded_slash_in_a_whole_URL_reaches_no_other_route()
    {
        var response = await _rig.RawAsync(
            $"DELETE {_rig.Server.Address}/topics/news%2Fdelayed%2Fa HTTP/1.1\r\n"
            + $"Host: {_rig.Address.Authority}\r\nConnection: close\r\n\r\n");

        Assert.Contains("path-invalid", response);
    }

    [Fact]
    public async Task Every_delay_key_can_be_canceled_over_HTTP_and_by_the_command()
    {
        const string Cancel = "/topics/news/cancel-delayed";
        foreach (var key in new[] { "..", ".", "a/../..", "%2E%2E", "a+b&c" })
        {
            await ScheduleAsync(key);
            var command = await RunAsync("delayed", "cancel", "news", key);
            Assert.Equal((ExitCode.Done, $"canceled {key}"), (command.Code, command.Output.Trim()));

            var warning = await ScheduleAsync(key);
            using var response =
                await _http.PostAsync($"{Cancel}?id={Uri.EscapeDataString(key)}", null);
            Assert.Contains("\"canceled\":true", await response.Content.ReadAsStringAsync());
            Assert.Equal(key is "." or "..", warning.Contains("cancel-delayed"));
        }

        Assert.Equal((400, "query-invalid"), await AskAsync("POST", _rig.Server.Address + Cancel));
    }

    [Fact]
    public async Task Commands_refuse_names_that_a_path_cannot_carry()
    {
        string[] lines =
        [
            "actor resume news ..", "entity news kv ..", "entity news .. entries",
            "kv del news ..", "latest delete news .", "group delete news ..",
            "peers remove ..", "delayed list ..",
        ];
        foreach (var line in lines)
        {
            var (code, _, error) = await RunAsync(line.Split(' '));
            Assert.True(error.Contains("cannot be used in a URL"), $"{line}: {error}");
            Assert.Equal(ExitCode.Usage, code);
        }
    }

    private static Task NameRouteInResponse(HttpContext context, RequestDelegate next)
    {
        context.Response.OnStarting(() =>
        {
            var route = context.GetEndpoint() as RouteEndpoint;
            context.Response.Headers[RouteHeader] = route?.RoutePattern.RawText;
            return Task.CompletedTask;
        });
        return next(context);
    }

    /// <summary>An optional parameter is a file of the dashboard, and no user's text.</summary>
    private static bool IsParameter(string segment) => segment is ['{', .., not '?', '}'];

    private static string Fill(string[] segments, int place, string text) => string.Join(
        '/', segments.Select((segment, i) => i == place ? text : segment.Trim('{', '}')));

    /// <summary>
    /// Tries the texts in each parameter, and also each word that another route has in its place.
    /// Returns the pairs of the intended route and a different one that accepted the path.
    /// </summary>
    private async Task<List<string>> FindDetoursAsync(
        IEnumerable<(string Method, string Pattern)> routes, string[] texts, bool clientResolves)
    {
        var parameters =
            from route in routes
            let segments = route.Pattern.Split('/')
            from place in Enumerable.Range(0, segments.Length)
            where IsParameter(segments[place])
            select (route.Method, route.Pattern, segments, place);
        SortedSet<string> detours = new(StringComparer.Ordinal);
        foreach (var (method, pattern, segments, place) in parameters)
        {
            var ordinary = Fill(segments, place, "ordinary");
            Assert.Equal(pattern, await FindRouteAsync(method, ordinary, clientResolves));
            foreach (var text in texts.Union(FindWordsAt(place)))
            {
                var path = Fill(segments, place, text);
                var reached = await FindRouteAsync(method, path, clientResolves);
                if (reached is not null && reached != pattern)
                {
                    detours.Add($"{method} {pattern} -> {reached}");
                }
            }
        }

        return [.. detours];
    }

    private IEnumerable<string> FindWordsAt(int place) => Routes
        .SelectMany(route => route.Pattern.Split('/').Skip(place).Take(1))
        .Where(segment => segment is [not '{', ..]);

    /// <summary>The unknown query parameter stops the request just before its handler.</summary>
    private async Task<string?> FindRouteAsync(string method, string path, bool clientResolves)
    {
        using var response =
            await SendAsync(method, $"{_app.Address}{Prefix}{path}?unknown", clientResolves);
        var (status, code) = await ApiAnswer.ReadAsync(response);
        return status is 404 or 405 || code == "path-invalid"
            ? null
            : response.Headers.GetValues(RouteHeader).Single();
    }

    private async Task<(int, string)> AskAsync(
        string method, string url, bool clientResolves = false)
    {
        using var response = await SendAsync(method, url, clientResolves);
        return await ApiAnswer.ReadAsync(response);
    }

    private Task<HttpResponseMessage> SendAsync(string method, string url, bool clientResolves)
    {
        var options = new UriCreationOptions
        {
            DangerousDisablePathAndQueryCanonicalization = !clientResolves,
        };
        return _http.SendAsync(new(new(method), new Uri(url, options)));
    }

    /// <summary>Returns the command's warnings.</summary>
    private async Task<string> ScheduleAsync(string key)
    {
        var (code, _, error) = await RunAsync(
            "publish", "news", "--message", "x", "--delay", "1h", "--delay-key", key);
        Assert.True(code == ExitCode.Done, error);
        return error;
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] command) =>
        InProcess.RunAsync([.. command, "--api", _rig.Server.Address]);
}
