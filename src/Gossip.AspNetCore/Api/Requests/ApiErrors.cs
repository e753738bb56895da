using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Answers every failure in one form: an HTTP status, a stable code and a message.
/// </summary>
internal static partial class ApiErrors
{
    public static async Task Guard(
        HttpContext context, RequestDelegate next, ApiRefusals refusals, ILogger logger)
    {
        try
        {
            await next(context);
            if (context.Response is { HasStarted: false, StatusCode: 404 or 405 })
            {
                await Write(context, context.Response.StatusCode, "route-unknown",
                    $"The API has no route {context.Request.Method} {context.Request.Path}. Its "
                    + "routes, such as /topics and /status, are listed in /openapi.json. The "
                    + "dashboard is at /dashboard/.");
            }
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The caller has disconnected: no answer is needed.
        }
        catch (Exception e) when (!context.Response.HasStarted && Describe(e) is { } failure)
        {
            if (failure.Status == StatusCodes.Status413PayloadTooLarge)
            {
                refusals.CountOnce(context.Features, ApiLimit.BodyBytes);
            }

            if (failure.Code == GossipErrorCodes.PublishesFull)
            {
                context.Response.Headers.RetryAfter = "1";
            }

            await Write(context, failure.Status, failure.Code, failure.Message);
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            Log.RequestFailed(logger, e, context.Request.Method, context.Request.Path);
            await Write(context, StatusCodes.Status500InternalServerError, "internal",
                "The node failed to handle this request. Its log has the details. Please report "
                + "this as a bug.");
        }
    }

    private static Task Write(HttpContext context, int status, string code, string message) =>
        status == StatusCodes.Status503ServiceUnavailable
            && ServerSentEventWriter.IsWanted(context.Request)
            ? ServerSentEventWriter.RefuseForNowAsync(context, new(code, message))
            : JsonAnswer.WriteAsync(context, status, new ErrorShape(code, message));

    /// <summary>Describes an expected failure; null for any other, which is a bug.</summary>
    private static ApiException? Describe(Exception failure) => failure switch
    {
        ApiException refusal => refusal,
        ResponderException { Code: not GossipErrorCodes.ResponderFailed } own =>
            new(StatusCodes.Status422UnprocessableEntity, own.Code, own.Message),
        GossipException refusal => Describe(refusal.Code, refusal.Message),
        StoreException fault => Describe($"store-{ApiJson.NameOf(fault.Fault)}", fault.Message),
        BadHttpRequestException bad => new(bad.StatusCode,
            bad.StatusCode == StatusCodes.Status413PayloadTooLarge
                ? "body-too-large"
                : "request-invalid",
            bad.Message),
        OperationCanceledException => new(
            StatusCodes.Status503ServiceUnavailable, GossipErrorCodes.Stopped,
            "This node is shutting down."),
        _ => null,
    };

    private static ApiException Describe(string code, string message) =>
        new(ErrorCodes.StatusOf(code), code, message);

    private static partial class Log
    {
        [LoggerMessage(263, LogLevel.Error, "{Method} {Path} failed.")]
        public static partial void RequestFailed(
            ILogger logger, Exception failure, string method, string path);
    }
}
