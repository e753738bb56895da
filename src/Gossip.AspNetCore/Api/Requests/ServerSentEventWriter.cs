using System.Text.Json;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Writes items as server-sent events until the reader disconnects, and a comment when there are
/// none for a while, so that no proxy closes the connection.
/// </summary>
internal sealed class ServerSentEventWriter(TimeProvider time, CancellationToken stopping)
{
    // Proxies and clients give a silent connection up after 30 s or more.
    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Runs until the source ends, the reader disconnects or the node stops. The first comment is
    /// written once the source has been started: no event after it is missed.
    /// </summary>
    public async Task RunAsync<T>(
        HttpContext context, string comment, Func<CancellationToken, IAsyncEnumerable<T>> source,
        Func<T, string> write)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted, stopping);
        context.Response.ContentType = "text/event-stream; charset=utf-8";
        context.Response.Headers.CacheControl = "no-store";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        try
        {
            await PumpAsync(context, comment, source(ended.Token), write, ended.Token);
        }
        catch (GossipException e) when (context.Response.HasStarted)
        {
            // The HTTP status is sent already: report the error as an event.
            var error = JsonSerializer.Serialize(
                new ErrorShape(e.Code, e.Message), ApiJson.Shared.ErrorShape);
            await WriteAsync(
                context, $"event: error\ndata: {error}\n\n", context.RequestAborted);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The reader disconnected, or this node stops.
        }
    }

    private async Task PumpAsync<T>(
        HttpContext context, string comment, IAsyncEnumerable<T> items, Func<T, string> write,
        CancellationToken stop)
    {
        await using var source = items.GetAsyncEnumerator(stop);
        var next = source.MoveNextAsync().AsTask();
        try
        {
            await WriteAsync(context, $": {comment}\n\n", stop);
            while (true)
            {
                using var waited = CancellationTokenSource.CreateLinkedTokenSource(stop);
                var silence = Task.Delay(KeepAlive, time, waited.Token);
                if (await Task.WhenAny(next, silence) == silence)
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
