FROM nginx:1.27
RUN echo "This is a preview." > /usr/share/nginx/html/index.html
