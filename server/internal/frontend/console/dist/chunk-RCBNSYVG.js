import{b as r}from"./chunk-K6VB6BR5.js";import{G as o,Ka as e,La as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
