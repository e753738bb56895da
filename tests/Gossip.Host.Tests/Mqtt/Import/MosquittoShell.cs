namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Runs a real Mosquitto in a <see cref="Shell"/>.</summary>
internal static class MosquittoShell
{
    public const string Probe = "test -x /usr/sbin/mosquitto && command -v mosquitto_sub";

    /// <summary>Defines a systemctl that starts and stops the shell's mosquitto.conf.</summary>
    public const string Service = """
        systemctl() {
            if [ $1 != start ]; then kill $mosquitto; wait $mosquitto; fi
            if [ $1 = stop ]; then return; fi
            : > mosquitto.log
            /usr/sbin/mosquitto -c mosquitto.conf 2>> mosquitto.log & mosquitto=$!
            until grep -q ' running$' mosquitto.log; do
                kill -0 $mosquitto || { cat mosquitto.log; exit 1; }
                sleep 0.05
            done
        }
        """;
}
