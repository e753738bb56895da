using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Asks a running node through its HTTP API.</summary>
internal sealed class NodeClient : IDisposable
{
    /// <summary>Three keep-alive comments of a stream in a row have not arrived.</summary>
    public static readonly TimeSpan SilenceMax = 3 * ServerSentEventWriter.KeepAlive;

    /// <summary>
    /// Marks a request that fails over like a read: it does no harm at a second node, and a running
    /// node answers it within <see cref="SilenceMax"/>.
    /// </summary>
    public static readonly HttpRequestOptionsKey<bool> LikeRead = new("like-read");

    /// <summary>Marks a change that takes effect once, also if several nodes get it.</summary>
    private static readonly HttpRequestOptionsKey<bool> Repeatable = new("repeatable");

    private readonly HttpClient _http;
    private readonly ApiFailover _nodes;

    /// <summary>The URL that the last request was sent to.</summary>
    private string _root;

    public NodeClient(string address)
        : this(new ApiEndpoint(address))
    {
    }

    /// <param name="door">The credentials, and the address unless there are several.</param>
    /// <param name="nodes">Several addresses, which take the same credentials.</param>
    public NodeClient(ApiEndpoint door, ApiFailover? nodes = null)
    {
        _nodes = nodes ?? new([door.Uri]);
        _root = _nodes.InTurn[0];

        // No overall timeout: a stream lasts, and a publish waits for room. Connecting has its own.
        _http = new(door.Handler()) { Timeout = Timeout.InfiniteTimeSpan };
        if (door.Token is { } token)
        {
            // Not validated here: the exception for a malformed token would show it.
            _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        }
    }

    /// <summary>The address of the node in use.</summary>
    public Uri Address => new(_root);

    /// <summary>Whether requests may go to different nodes.</summary>
    public bool FailsOver => _nodes.Roots.Count > 1;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives the warnings that come with the node's responses.</summary>
    public Action<string>? Warn { get; init; }

    public static string Path(string topic, string rest = "") =>
        topic.Contains('%', StringComparison.Ordinal)
            ? throw CommandException.Usage(
                "A topic name cannot contain %.") // It may be decoded twice.
            : $"/topics/{EncodeSegment(topic)}{rest}";

    /// <summary>Encodes a name or key as one segment of a path.</summary>
    /// <exception cref="CommandException">The text would lead to another route.</exception>
    public static string EncodeSegment(string text) => PathSegment.RefusalOf(text) is { } refusal
        ? throw CommandException.Usage(refusal)
        : Uri.EscapeDataString(text);

    public Task<byte[]> GetAsync(string path, CancellationToken stop) =>
        SendAsync(new(HttpMethod.Get, path), stop);

    public async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken stop) =>
        Parse(await GetAsync(path, stop), type);

    public async Task<T> SendAsync<T>(HttpRequestMessage request, CancellationToken stop) =>
        Parse<T>(await SendAsync(request, stop));

    /// <summary>Sends a request; returns the body of its answer.</summary>
    /// <exception cref="CommandException">Unreachable, or refused by the node.</exception>
    public async Task<byte[]> SendAsync(HttpRequestMessage request, CancellationToken stop)
    {
        using var response = await OpenAsync(request, stop);
        try
        {
            var body = await response.Content.ReadAsByteArrayAsync(stop);
            return response.IsSuccessStatusCode
                ? body
                : throw Refused((int)response.StatusCode, body);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw Unreachable(e);
        }
    }

    /// <summary>
    /// Joins a topic if the token has the scope admin, and notes it. Without that scope, the next
    /// request fails if the node does not carry the topic, and only the node checks the size of
    /// payloads.
    /// </summary>
    public async Task<JoinShape> JoinIfMayAsync(
        string topic, Terminal terminal, CancellationToken stop)
    {
        try
        {
            var request = new HttpRequestMessage(HttpMethod.Post, Path(topic, "/join"));
            request.Options.Set(LikeRead, true);
            var joined = await SendAsync<JoinShape>(request, stop);
            if (joined.Joined)
            {
                terminal.Note($"joined topic '{topic}', which this node did not replicate before"
                    + (topic.Contains('@', StringComparison.Ordinal)
                        ? ""
                        : "; it is public, so every admitted node can read it")
                    + $" (to undo: {ShellCommand.Format("gossip topics leave", [topic])})");
            }

            return joined;
        }
        catch (CommandException e) when (e.Code == "scope-missing")
        {
            return new(topic, false, ProtocolLimits.PayloadListBytesMax);
        }
    }

    /// <summary>Refuses a memory topic first, so that a failed command does not join it.</summary>
    public Task<JoinShape> JoinForAsync(
        DurableFeature feature, string topic, Terminal terminal, CancellationToken stop) =>
        feature.RefusalOf(topic) is { } refusal
            ? throw CommandException.Failed(GossipErrorCodes.TopicInMemory, refusal)
            : JoinIfMayAsync(topic, terminal, stop);

    /// <summary>Returns a topic's last position, or 0 if the token may not read it.</summary>
    public async Task<long> PositionIfMayAsync(string topic, CancellationToken stop)
    {
        try
        {
            return (await SendAsync<TopicShape>(new(HttpMethod.Get, Path(topic)), stop)).Position;
        }
        catch (CommandException e) when (e.ExitCode == ExitCode.Refused)
        {
            return 0;
        }
    }

    /// <summary>Returns null if the node refuses, which the next request then reports.</summary>
    public async Task<NamesShape?> ReadNamesAsync(CancellationToken stop)
    {
        try
        {
            return await GetAsync("/names", ApiJson.Shared.NamesShape, stop);
        }
        catch (CommandException e) when (e.ExitCode != ExitCode.Unreachable)
        {
            return null;
        }
    }

    public Task<ReceiptsShape> PublishAsync(
        string topic, ReadOnlyMemory<byte> body, string? type, CancellationToken stop) =>
        PublishAsync(topic, body, type, PublishQueryString.None, stop);

    /// <exception cref="AcksMissingException">Fewer peers than asked for hold it.</exception>
    public Task<ReceiptsShape> PublishAsync(
        string topic, ReadOnlyMemory<byte> body, string? type, PublishQueryString terms,
        CancellationToken stop)
    {
        var content = new ReadOnlyMemoryContent(body);
        if (type is not null)
        {
            content.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
        }

        var request = new HttpRequestMessage(HttpMethod.Post, Path(topic, $"/entries{terms}"))
        {
            Content = content,
        };
        if (terms.MessageId is not null)
        {
            request.Options.Set(Repeatable, true);
        }

        return SendAsync<ReceiptsShape>(request, stop);
    }

    /// <summary>
    /// Sends a request; returns any status. The caller disposes the response. With several
    /// addresses it tries each once, but repeats a change that may have been made only if it has a
    /// message id.
    /// </summary>
    public async Task<HttpResponseMessage> OpenAsync(
        HttpRequestMessage request, CancellationToken stop)
    {
        var roots = _nodes.InTurn;
        var isRead =
            request.Method == HttpMethod.Get || request.Options.TryGetValue(LikeRead, out _);
        var mayRepeat = isRead || request.Options.TryGetValue(Repeatable, out _);
        for (var i = 0; ; i++)
        {
            var (root, hasNext) = (_root = roots[i], i + 1 < roots.Count);
            try
            {
                var response = await SendToAsync(root, request, isRead && FailsOver, stop);
                if (!FailsOver || await UnavailableAsync(response, stop) is not { } code)
                {
                    _nodes.Keep(root);
                    return response;
                }

                _nodes.Leave(root);
                if (!hasNext || !(mayRepeat || code == "not-started"))
                {
                    return response;
                }

                response.Dispose();
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or IOException
                || (e is OperationCanceledException && !stop.IsCancellationRequested))
            {
                // A connection that is reset as soon as it is made comes as a bare SocketException.
                var failure = Unreachable(e);
                if (!hasNext || failure.ExitCode != ExitCode.Unreachable
                    || !(mayRepeat || WasNotSent(e)))
                {
                    throw failure;
                }
            }
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Describes a failed connection. The next request tries the next address.</summary>
    public CommandException Unreachable(Exception e)
    {
        _nodes.Leave(_root);
        return e.InnerException is AuthenticationException doubt ? Doubtful(doubt) : new(
            ExitCode.Unreachable, "unreachable",
            $"No node is reachable at {_root} ({e.Message}). "
            + (Address.AbsolutePath == "/" ? "Start one with gossip seed" : "Start the application")
            + ", or specify its API with --api, --data or GOSSIP_API."
            + (_root.StartsWith("http:", StringComparison.Ordinal) && !WasNotSent(e)
                ? " If the API has a certificate, use https://."
                : ""),
            e);
    }

    private static bool WasNotSent(Exception e) => e is HttpRequestException
    {
        HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
    }
        or OperationCanceledException { InnerException: TimeoutException };

    /// <summary>Returns the error code if the node or its proxy is unavailable for now.</summary>
    private static async Task<string?> UnavailableAsync(
        HttpResponseMessage response, CancellationToken stop) =>
        (int)response.StatusCode is >= 502 and <= 504 and var status
        && Refused(status, await response.Content.ReadAsByteArrayAsync(stop))
            is NodeUnavailableException refusal
            ? refusal.Code
            : null;

    /// <summary>Sends a copy, because a request can be sent only once.</summary>
    private async Task<HttpResponseMessage> SendToAsync(
        string root, HttpRequestMessage request, bool limitsSilence, CancellationToken stop)
    {
        var copy = new HttpRequestMessage(request.Method, root + request.RequestUri!.OriginalString)
        {
            Content = request.Content,
        };
        foreach (var (name, values) in request.Headers)
        {
            copy.Headers.TryAddWithoutValidation(name, values);
        }

        using var late = new CancellationTokenSource(
            limitsSilence ? SilenceMax : Timeout.InfiniteTimeSpan, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        var response = await _http.SendAsync(
            copy, HttpCompletionOption.ResponseHeadersRead, either.Token);
        if (response.Headers.TryGetValues(ApiNames.WarningHeader, out var warnings))
        {
            Warn?.Invoke(string.Join(' ', warnings));
        }

        return response;
    }

    /// <summary>Error for a failed TLS handshake, before the token was sent.</summary>
    private CommandException Doubtful(AuthenticationException e) => new(
        ExitCode.Refused, "certificate-refused",
        $"The certificate of {_root} could not be verified "
        + $"({e.Message}) Get the certificate of the node or of its issuer from the node's "
        + "operator, and pass it with --ca FILE. If the API has no certificate, use http://.",
        e);

    public static CommandException Refused(int status, ReadOnlySpan<byte> body)
    {
        try
        {
            if (JsonSerializer.Deserialize(body, ApiJson.Shared.ErrorShape)
                is { Error: not null, Message: not null } error)
            {
                return error.Error == AcksMissingException.MissingCode
                    ? new AcksMissingException(
                        JsonSerializer.Deserialize(body, ApiJson.Shared.AcksMissingShape)!)
                    : ErrorCodes.StatusOf(error.Error) == StatusCodes.Status503ServiceUnavailable
                    ? new NodeUnavailableException(error.Error, error.Message)
                    : new CommandException(
                        ExitCode.OfStatus(status), error.Error, Explain(error));
            }
        }
        catch (JsonException)
        {
            // Not the answer of a gossip node: only its status can be reported.
        }

        if (status is >= 502 and <= 504)
        {
            return new NodeUnavailableException(
                "refused",
                $"The server answered with HTTP status {status}, but not as a Gossip node. If it "
                + "is a proxy, check that the node behind it is running.");
        }

        // The web server answers this itself, before the API sees the request.
        if (status == StatusCodes.Status414UriTooLong)
        {
            return new(ExitCode.Refused, "refused",
                "The request's URL is too long (HTTP status 414). Use a shorter name or key.");
        }

        // An application that embeds a node answers these itself, often with a sign-in redirect.
        return new(ExitCode.Refused, "refused", status is 401 or 403 or (>= 300 and < 400)
            ? $"The server refused or redirected the request (HTTP status {status}). Check the "
                + "URL, and pass a bearer token that the application accepts with --token-file or "
                + "GOSSIP_TOKEN."
            : $"The server answered with HTTP status {status}, but not as a Gossip node. Check the "
                + "URL. For a node in an application, include the prefix of MapGossip.");
    }

    private static string Explain(ErrorShape error) => error.Error == "route-unknown"
        ? $"{error.Message} The node may be older than this command."
        : error.Message;

    public static T Parse<T>(byte[] body) => Parse(body, ApiJson.Of<T>());

    private static T Parse<T>(byte[] body, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(body, type)
                ?? throw Refused(200, []);
        }
        catch (JsonException e)
        {
            throw CommandException.Failed("answer-unknown",
                $"The node's response has an unexpected format ({e.Message}). Check that the node "
                + "and this command have the same version.");
        }
    }
}
