using Gossip.Host.Configuration;

namespace Gossip.Host.Tests.Configuration;

internal static class SettingKeyExtensions
{
    extension(SettingKey key)
    {
        public string LastWord => key.Path[(key.Path.LastIndexOf('.') + 1)..];
    }
}
