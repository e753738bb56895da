using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Doctor;

/// <summary>Finds out whether a node runs on the data directory, and asks it whether it is ready.
/// </summary>
internal static class NodeCheck
{
    private const string Name = "node";

    /// <summary>
    /// Returns a client for the node's API, with the token of the environment; null when no node
    /// has left its address.
    /// </summary>
    public static NodeClient? Connect(string? directory) =>
        AddressIn(directory) is { } address
            ? ClientOf(address, ApiEndpoint.TokenOfEnvironment())
            : null;

    /// <summary>Null when no node runs there.</summary>
    public static async Task<Finding?> RunAsync(string? directory, CancellationToken stop)
    {
        if (AddressIn(directory) is not { } address)
        {
            return null;
        }

        using var node = ClientOf(address, token: null);
        try
        {
            using var response = await node.OpenAsync(new(HttpMethod.Get, "/readyz"), stop);
            var health = NodeClient.Parse<HealthShape>(
                await response.Content.ReadAsByteArrayAsync(stop));
            return health.Reasons.Length == 0
                ? new(Name, FindingLevel.Ok,
                    $"The node is running and ready. Its API is at {address}.")
                : new(Name, FindingLevel.Failure,
                    $"The node is running, but is {health.Status.Replace('-', ' ')}: "
                    + $"{string.Join("; ", health.Reasons)}.");
        }
        catch (CommandException e) when (e.ExitCode == ExitCode.Unreachable)
        {
            return null; // It was killed, and its file is left.
        }
        catch (CommandException e)
        {
            return new(Name, FindingLevel.Warning,
                $"The node is running, but its status could not be read: {e.Message}");
        }
    }

    /// <summary>Another check reports a directory that this user may not search.</summary>
    private static string? AddressIn(string? directory) =>
        directory is not null && File.Exists(ApiAddressFile.PathIn(directory))
            ? ApiAddressFile.Read(directory)
            : null;

    private static NodeClient ClientOf(string address, string? token) => new(new ApiEndpoint(
        address, token, Environment.GetEnvironmentVariable(EnvironmentNames.Authority)));
}
