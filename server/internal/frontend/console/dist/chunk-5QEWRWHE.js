import{b as r}from"./chunk-7ORXQEYH.js";import{E as o,Ia as e,Ja as n}from"./app.js";function d(t){return o(e,{label:r.note,children:o(n,{...t,maxLength:256})})}export{d as a};
