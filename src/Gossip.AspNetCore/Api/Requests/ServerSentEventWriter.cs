using System.Text.Json;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Writes items as server-sent events until the reader disconnects, and a comment when there are
/// none for a while, so that no proxy closes the connection.
/// </summary>
/// <param name="time">Measures the silence.</param>
/// <param name="isAdmitted">Whether a caller still has access; asked before each write.</param>
/// <param name="stopping">Ends all streams.</param>
internal sealed class ServerSentEventWriter(
    TimeProvider time, Func<HttpContext, bool> isAdmitted, CancellationToken stopping)
{
    private const string MediaType = "text/event-stream";

    /// <summary>Proxies and clients give a silent connection up after 30 s or more.</summary>
    public static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(15);

    private static readonly ErrorShape Revoked =
        new("token-unknown", "The token was revoked or changed while this stream was open.");

    /// <summary>Whether a request is that of a browser's <c>EventSource</c>, or like it.</summary>
    public static bool IsWanted(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers.Accept == MediaType;

    /// <summary>
    /// Refuses a request for now, with an error event. An <c>EventSource</c> tries again after a
    /// stream that ends, but never after a status other than 200.
    /// </summary>
    public static Task RefuseForNowAsync(HttpContext context, ErrorShape error)
    {
        Begin(context);
        return WriteAsync(context, $"retry: 1000\n{ErrorEvent(error)}", context.RequestAborted);
    }

    /// <summary>
    /// Runs until the source ends, the reader disconnects or loses its access, or the node stops.
    /// The first comment is written once the source has been started: no event after it is missed.
    /// The opening, if there is one, is written together with it.
    /// </summary>
    public async Task RunAsync<T>(
        HttpContext context, string comment, Func<CancellationToken, IAsyncEnumerable<T>> source,
        Func<T, string> write, string opening = "")
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted, stopping);
        Begin(context);
        try
        {
            await PumpAsync(
                context, $": {comment}\n\n{opening}", source(ended.Token), write, ended);
        }
        catch (GossipException e) when (context.Response.HasStarted)
        {
            // The HTTP status is sent already: report the error as an event.
            await WriteAsync(context, ErrorEvent(new(e.Code, e.Message)), context.RequestAborted);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The reader disconnected, or this node stops.
        }
    }

    private static void Begin(HttpContext context)
    {
        context.Response.ContentType = $"{MediaType}; charset=utf-8";

        // A proxy that compresses the stream would hold events back.
        context.Response.Headers.CacheControl = "no-store, no-transform";

        // nginx otherwise holds events back until it has filled a buffer.
        context.Response.Headers["X-Accel-Buffering"] = "no";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
    }

    private static string ErrorEvent(ErrorShape error) =>
        $"event: error\ndata: {JsonSerializer.Serialize(error, ApiJson.Shared.ErrorShape)}\n\n";

    private async Task PumpAsync<T>(
        HttpContext context, string first, IAsyncEnumerable<T> items, Func<T, string> write,
        CancellationTokenSource ended)
    {
        var stop = ended.Token;
        await using var source = items.GetAsyncEnumerator(stop);
        var next = source.MoveNextAsync().AsTask();
        try
        {
            await WriteAsync(context, first, stop);
            while (true)
            {
                using var waited = CancellationTokenSource.CreateLinkedTokenSource(stop);
                var silence = Task.Delay(KeepAlive, time, waited.Token);
                var isSilent = await Task.WhenAny(next, silence) == silence;
                if (!isAdmitted(context))
                {
                    await ended.CancelAsync();
                    await WriteAsync(context, ErrorEvent(Revoked), context.RequestAborted);
                    return;
                }

                if (isSilent)
                {
                    await WriteAsync(context, ": still here\n\n", stop);
                    continue;
                }

                await waited.CancelAsync();
                if (!await next)
                {
                    return;
                }

                await WriteAsync(context, write(source.Current), stop);
                next = source.MoveNextAsync().AsTask();
            }
        }
        finally
        {
            // An iterator must not be disposed while it moves; its token has ended it.
            await next.ContinueWith(
                static _ => { }, CancellationToken.None, TaskContinuationOptions.None,
                TaskScheduler.Default);
        }
    }

    private static async Task WriteAsync(HttpContext context, string text, CancellationToken stop)
    {
        await context.Response.WriteAsync(text, stop);
        await context.Response.Body.FlushAsync(stop);
    }
}
