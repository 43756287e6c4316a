/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ClassType;
import com.sun.jdi.InterfaceType;
import com.sun.jdi.Method;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import com.sun.jdi.connect.ListeningConnector;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.BreakpointRequest;
import com.sun.jdi.request.EventRequest;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.raft.spi.RaftLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Stalls the writes of a server with the debugger interface of the JDK. A breakpoint holds the thread that writes, as a
 * disk that does not answer would; all other threads run. This needs no privileges and no code in the server.
 */
final class Stall {
    /** Method that writes to the disk. */
    enum Write {
        LOG(RaftLog.class, "append"),
        STORE(StorageEngine.class, "write");

        private final String port;
        private final String method;

        Write(Class<?> port, String method) {
            this.port = port.getName();
            this.method = method;
        }
    }

    /** Starts a JVM with an additional option. */
    interface Launch {
        void start(String option) throws IOException;
    }

    private final VirtualMachine server;
    private final List<EventSet> held = new ArrayList<>();
    private boolean stalled;

    private Stall(VirtualMachine server) {
        this.server = server;
    }

    /** Launches a server that connects to this process, so that it opens no port for debuggers. */
    static Stall attach(Launch launch) throws IOException {
        ListeningConnector connector = Bootstrap.virtualMachineManager().listeningConnectors().stream()
                .filter(candidate -> candidate.transport().name().equals("dt_socket"))
                .findFirst()
                .orElseThrow();
        Map<String, Connector.Argument> arguments = connector.defaultArguments();
        Map.of("localAddress", "127.0.0.1", "port", "0", "timeout", "120000")
                .forEach((name, value) ->
                        Objects.requireNonNull(arguments.get(name)).setValue(value));
        try {
            String address = connector.startListening(arguments);
            try {
                launch.start("-agentlib:jdwp=transport=dt_socket,suspend=n,address=127.0.0.1"
                        + address.substring(address.lastIndexOf(':')));
                Stall stall = new Stall(connector.accept(arguments));
                Thread events = new Thread(stall::receiveEvents, "stall");
                events.setDaemon(true);
                events.start();
                return stall;
            } finally {
                connector.stopListening(arguments);
            }
        } catch (IllegalConnectorArgumentsException e) {
            throw new IOException(e);
        }
    }

    private void receiveEvents() {
        try {
            while (true) {
                EventSet events = server.eventQueue().remove();
                synchronized (this) {
                    if (stalled && events.stream().anyMatch(BreakpointEvent.class::isInstance)) {
                        held.add(events);
                    } else {
                        events.resume();
                    }
                }
            }
        } catch (VMDisconnectedException e) {
            // The server has ended.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Holds each thread that begins such a write from now on. */
    synchronized void begin(Write write) {
        stalled = true;
        for (ClassType adapter :
                ((InterfaceType) server.classesByName(write.port).get(0)).implementors()) {
            for (Method method : adapter.methodsByName(write.method)) {
                if (!method.isAbstract()) {
                    BreakpointRequest request = server.eventRequestManager().createBreakpointRequest(method.location());
                    request.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
                    request.enable();
                }
            }
        }
    }

    /** Returns whether a thread is held. */
    synchronized boolean holdsWrite() {
        return !held.isEmpty();
    }

    /** Lets the writes continue. */
    synchronized void end() {
        stalled = false;
        try {
            server.eventRequestManager().deleteAllBreakpoints();
            held.forEach(EventSet::resume);
        } catch (VMDisconnectedException e) {
            // The server has ended, which the run reports.
        }
        held.clear();
    }
}
