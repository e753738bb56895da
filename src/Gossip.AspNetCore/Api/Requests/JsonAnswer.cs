using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Writes the answers of routes as JSON.</summary>
internal static class JsonAnswer
{
    /// <summary>Handler of a route: writes what the function returns, with status 200.</summary>
    public static RequestDelegate Json<T>(Func<HttpContext, Task<T>> answer) => async context =>
    {
        var shape = await answer(context);
        await WriteAsync(
            context, StatusCodes.Status200OK,
            TopicLimit.Of(context) is { } limit ? limit.Filter(shape) : shape);
    };

    public static async Task WriteAsync<T>(HttpContext context, int status, T shape)
    {
        context.Response.StatusCode = status;
        await context.Response.WriteAsJsonAsync(
            shape, ApiJson.Of<T>(), "application/json", context.RequestAborted);
    }
}
